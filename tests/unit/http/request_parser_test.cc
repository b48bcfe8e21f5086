// SPDX-License-Identifier: Apache-2.0
#include "http/request_parser.h"

#include <gtest/gtest.h>

namespace ottla::http {
namespace {

/// The next request's path and body, the status of an error, or "more".
std::string next_of(RequestParser& parser) {
    const auto request = parser.next();
    if (!request) return std::to_string(request.error().status);
    return *request ? (*request)->path + (*request)->body : "more";
}
std::string first_of(std::string_view bytes) {
    RequestParser parser(16);
    parser.append(bytes);
    return next_of(parser);
}
Request request_of(std::string_view bytes) {
    RequestParser parser(16);
    parser.append(bytes);
    return **parser.next();
}

TEST(HttpParser, ARequestArrivesInAnyPieces) {
    for (const std::string_view bytes :
         {"POST /a?x=1 HTTP/1.1\r\nContent-Length: 3\r\n\r\nbcd",
          "POST /a HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n1\r\nb\r\n2\r\ncd\r\n0\r\n\r\n"}) {
        RequestParser parser(16);
        for (const char c : bytes) {
            ASSERT_EQ(next_of(parser), "more");
            parser.append({&c, 1});
        }
        EXPECT_EQ(next_of(parser), "/abcd");
        EXPECT_TRUE(parser.is_idle());
    }
}

TEST(HttpParser, PipelinedRequestsAndBareLineFeeds) {
    RequestParser parser(0);
    parser.append("GET /a HTTP/1.1\r\n\r\n\r\nHEAD /b HTTP/1.1\n\nGET /c HTTP/1.1\r\n");
    EXPECT_EQ(next_of(parser), "/a");
    EXPECT_EQ(next_of(parser), "/b");
    EXPECT_EQ(next_of(parser), "more");
}

TEST(HttpParser, KeepAliveFollowsTheVersionAndTheHeader) {
    EXPECT_TRUE(request_of("GET / HTTP/1.1\r\n\r\n").keep_alive);
    EXPECT_FALSE(request_of("GET / HTTP/1.1\r\nConnection: Close\r\n\r\n").keep_alive);
    EXPECT_FALSE(request_of("GET / HTTP/1.0\r\n\r\n").keep_alive);
    EXPECT_TRUE(request_of("GET / HTTP/1.0\r\nconnection:keep-alive\r\n\r\n").keep_alive);
}

TEST(HttpParser, MalformedAndAmbiguousRequestsAreRejected) {
    for (const std::string_view bytes :
         {"\x16\x03\x01", "GET /\r\n\r\n", "GET / HTTP/2.0\r\n\r\n", "GET  / HTTP/1.1\r\n\r\n",
          "GET http://here/ HTTP/1.1\r\n\r\n", "GET / HTTP/1.1\r\nHost: a\r\nHost: b\r\n\r\n",
          "POST / HTTP/1.1\r\nContent-Length: 1\r\nContent-Length: 2\r\n\r\nab",
          "POST / HTTP/1.1\r\nContent-Length: 1\r\nTransfer-Encoding: chunked\r\n\r\n",
          "POST / HTTP/1.1\r\nTransfer-Encoding: gzip\r\n\r\n",
          "POST / HTTP/1.1\nContent-Length: 1\n\na"}) {
        EXPECT_EQ(first_of(bytes), "400") << bytes;
    }
}

TEST(HttpParser, LimitsApplyBeforeTheBytesArrive) {
    const std::string chunked = "POST / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n";
    EXPECT_EQ(first_of("POST / HTTP/1.1\r\nContent-Length: 17\r\n\r\n"), "413");
    EXPECT_EQ(first_of(chunked + "11\r\n"), "413");
    const std::string filler(RequestParser::kMaxHeadBytes, 'x');
    EXPECT_EQ(first_of("GET / HTTP/1.1\r\nX: " + filler), "431");
    EXPECT_EQ(first_of("GET /" + filler + " HTTP/1.1\r\n\r\n"), "431");
    EXPECT_EQ(first_of(chunked + "1;" + filler), "431");
}

TEST(HttpParser, HeadersAndParameters) {
    const Request request = request_of(
        "POST /?a=1&b=x+%2Fy&c=%2 HTTP/1.1\r\nX-Name:  Value \r\nTransfer-Encoding: chunked\r\n\r\n"
        "0\r\nOrigin: trailer\r\n\r\n");
    EXPECT_EQ(request.header("x-name"), "Value");
    EXPECT_EQ(request.header("origin"), std::nullopt);
    EXPECT_EQ(request.parameter("b"), "x /y");
    EXPECT_EQ(request.parameter("c"), std::nullopt);
}

TEST(HttpMessage, AHeaderValueCannotStartAnotherHeader) {
    Response response = make_response(503, "not yet\n");
    response.headers.emplace_back("X-Name", "a\r\nSet-Cookie: b");
    EXPECT_EQ(response_head(response, false),
              "HTTP/1.1 503 Service Unavailable\r\nContent-Type: text/plain; charset=utf-8\r\n"
              "Content-Length: 8\r\nX-Name: a  Set-Cookie: b\r\nConnection: close\r\n\r\n");
}

}  // namespace
}  // namespace ottla::http
