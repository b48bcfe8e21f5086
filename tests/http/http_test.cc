// SPDX-License-Identifier: Apache-2.0
#include "http/http.h"

#include <gtest/gtest.h>

namespace ottla::admin {
namespace {

std::string path_of(HttpReader& reader) {
    const auto request = reader.next();
    if (!request) return std::to_string(request.error().status);
    return *request ? (*request)->path : "more";
}
std::string path_of(std::string_view bytes) {
    HttpReader reader;
    reader.feed(bytes);
    return path_of(reader);
}

TEST(Http, ARequestComesInAnyPieces) {
    const std::string_view bytes =
        "GET /metrics?name=x HTTP/1.1\r\nHost: here\r\nAccept: */*\r\n\r\n";
    HttpReader reader;
    for (const char c : bytes.substr(0, bytes.size() - 1)) {
        reader.feed({&c, 1});
        ASSERT_EQ(path_of(reader), "more");
    }
    reader.feed(bytes.substr(bytes.size() - 1));
    EXPECT_EQ(path_of(reader), "/metrics");
    EXPECT_EQ(path_of(reader), "more");
}

TEST(Http, SeveralRequestsComeTogether) {
    HttpReader reader;
    reader.feed("GET /a HTTP/1.1\r\n\r\n\r\nHEAD /b HTTP/1.1\n\nGET /c HTTP/1.1\r\n");
    EXPECT_EQ(path_of(reader), "/a");
    EXPECT_EQ(path_of(reader), "/b");
    EXPECT_EQ(path_of(reader), "more");
}

TEST(Http, TheClientSaysWhetherItStays) {
    const auto stays = [](std::string_view head) {
        HttpReader reader;
        reader.feed(head);
        return (*reader.next())->keeps_open;
    };
    EXPECT_TRUE(stays("GET / HTTP/1.1\r\n\r\n"));
    EXPECT_FALSE(stays("GET / HTTP/1.1\r\nConnection: Close\r\n\r\n"));
    EXPECT_FALSE(stays("GET / HTTP/1.0\r\n\r\n"));
    EXPECT_TRUE(stays("GET / HTTP/1.0\r\nconnection:keep-alive\r\n\r\n"));
}

TEST(Http, WhatIsNoRequestIsRefused) {
    EXPECT_EQ(path_of("\x16\x03\x01\x02\n\r\n"), "400");  // TLS
    EXPECT_EQ(path_of("GET /\r\n\r\n"), "400");
    EXPECT_EQ(path_of("GET / HTTP/2.0\r\n\r\n"), "400");
    EXPECT_EQ(path_of("GET http://here/ HTTP/1.1\r\n\r\n"), "400");
    EXPECT_EQ(path_of("GET  / HTTP/1.1\r\n\r\n"), "400");
}

TEST(Http, ABodyIsRefusedBeforeItCanBeTakenForARequest) {
    EXPECT_EQ(path_of("GET / HTTP/1.1\r\nContent-Length: 5\r\n\r\nGET /"), "400");
    EXPECT_EQ(path_of("GET / HTTP/1.1\r\nTRANSFER-ENCODING: chunked\r\n\r\n"), "400");
    EXPECT_EQ(path_of("GET /a HTTP/1.1\r\nContent-Length: 0\r\n\r\n"), "/a");
}

TEST(Http, AHeadWithoutAnEndIsRefusedAtItsBound) {
    HttpReader reader;
    reader.feed("GET / HTTP/1.1\r\n");
    const std::string line = "X-Padding: " + std::string(1000, 'x') + "\r\n";
    size_t fed = 16;
    while (path_of(reader) == "more") {
        reader.feed(line);
        fed += line.size();
        ASSERT_LT(fed, HttpReader::kMostBytes + 2 * line.size());
    }
    EXPECT_EQ(path_of(reader), "431");
    // One that is whole, too.
    EXPECT_EQ(path_of("GET /" + std::string(HttpReader::kMostBytes, 'x') + " HTTP/1.1\r\n\r\n"),
              "431");
}

TEST(Http, AnAnswerSaysItsLengthAndWhatFollows) {
    const HttpResponse response{.status = 503, .body = "not yet\n"};
    EXPECT_EQ(to_bytes(response, {.method = "GET", .path = "/", .keeps_open = true}),
              "HTTP/1.1 503 Service Unavailable\r\nContent-Type: text/plain; charset=utf-8\r\n"
              "Content-Length: 8\r\nConnection: keep-alive\r\n\r\nnot yet\n");
    EXPECT_EQ(to_bytes(response, {.method = "HEAD", .path = "/", .keeps_open = false}),
              "HTTP/1.1 503 Service Unavailable\r\nContent-Type: text/plain; charset=utf-8\r\n"
              "Content-Length: 8\r\nConnection: close\r\n\r\n");
}

}  // namespace
}  // namespace ottla::admin
