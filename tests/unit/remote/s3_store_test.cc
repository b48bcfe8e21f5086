// SPDX-License-Identifier: Apache-2.0
// The S3 store and its credentials against scripted responses, in simulated time and without a network.
#include "remote/store/s3_store.h"

#include <gtest/gtest.h>

#include <deque>

#include "remote/store/s3_signature.h"
#include "tests/sim/machine.h"

namespace ottla::remote {
namespace {

struct ScriptedHttp final : HttpClient {
    Task<Result<HttpResponse>> send(HttpRequest request, Instant /*deadline*/) override {
        requests.push_back(request);
        if (responses.empty()) co_return fail(ErrorCode::io_error, "unreachable");
        HttpResponse response = responses.front();
        responses.pop_front();
        co_return response;
    }
    void close() override {}

    std::deque<HttpResponse> responses;
    std::vector<HttpRequest> requests;
};

Task<Status> sleep_in(Runtime& runtime, Duration span) {
    co_return co_await runtime.sleep_for(span);
}

class S3StoreTest : public testing::Test {
public:
    S3StoreTest() {
        process.start();
        open({{"AWS_ACCESS_KEY_ID", "KEY"}, {"AWS_SECRET_ACCESS_KEY", "SECRET"}});
    }

    void open(Environment environment) {
        environment.emplace("AWS_ENDPOINT_URL", "http://127.0.0.1:1");
        environment.emplace("AWS_EC2_METADATA_SERVICE_ENDPOINT", "http://127.0.0.1:2/");
        Settings settings;
        settings.set("ottla.remote.storage", "s3://b/p", Settings::Source::file).value();
        auto client = std::make_unique<ScriptedHttp>();
        http = client.get();
        store = make_s3_store(process.runtime(0), process.ports(0).files, std::move(client),
                              *read_store_config(settings, environment).value());
    }
    template <class T>
    T run(Task<T> task) {
        return *sim::try_run(world, process.runtime(0), std::move(task));
    }
    void respond(int status,
                 std::string_view body,
                 std::map<std::string, std::string> headers = {}) const {
        http->responses.push_back({status, std::move(headers), Buffer::copy_of(body)});
    }
    void write(const std::string& path, std::string_view text) {
        run(process.ports(0).files.put(path, Buffer::copy_of(text))).value();
    }
    void wait_minutes(int minutes) {
        run(sleep_in(process.runtime(0), std::chrono::minutes(minutes))).value();
    }
    Result<Buffer> get() { return run(store->get("k", {5, 3}, kNever)); }
    /// The access key that signs the next request, or its error.
    std::string next_key() {
        respond(416, "");
        if (const auto got = get(); !got) return got.error().detail;
        const std::string& header = http->requests.back().headers["authorization"];
        return header.substr(0, header.find('/')).substr(header.find('=') + 1);
    }

    sim::World world{1};
    sim::Process& process = world.add_machine("m").add_process("p", 1);
    ScriptedHttp* http = nullptr;
    std::unique_ptr<ObjectStore> store;
};

TEST(S3Signature, MatchesTheExampleOfTheSpecification) {
    HttpRequest request;
    request.url = "https://examplebucket.s3.amazonaws.com/?" +
                  canonical_query({{"prefix", "J"}, {"max-keys", "2"}});
    sign_s3_request(request, {"KEY", "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY", ""}, "us-east-1",
                    WallTime{1'369'353'600'000});
    EXPECT_TRUE(request.headers["authorization"].ends_with(
        "34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711ef69dc6f7"));
}

TEST_F(S3StoreTest, OnlyTheRequestedRangeIsAccepted) {
    const auto is_accepted = [this](int status, const char* body, const char* range) {
        respond(status, body, {{"content-range", range}});
        return get().has_value();
    };
    EXPECT_TRUE(is_accepted(206, "abc", "bytes 5-7/100"));
    EXPECT_TRUE(is_accepted(206, "ab", "bytes 5-6/7"));
    EXPECT_FALSE(is_accepted(206, "ab", "bytes 5-6/100"));
    EXPECT_FALSE(is_accepted(206, "abc", "bytes 0-2/100"));
    EXPECT_FALSE(is_accepted(200, "abc", ""));
}

TEST_F(S3StoreTest, ErrorsAreClassifiedAndRepeatNoSecret) {
    const auto code = [this](int status, const std::string& name) {
        respond(status,
                "<Error><Code>" + name + "</Code><Message>kms:Decrypt SECRET</Message></Error>");
        const Error error = get().error();
        EXPECT_FALSE(error.detail.contains("SECRET"));
        EXPECT_TRUE(name == "<" || error.detail.contains("kms:Decrypt"));
        return error.code;
    };
    EXPECT_EQ(code(404, "NoSuchKey"), ErrorCode::not_found);
    EXPECT_EQ(code(404, "NoSuchBucket"), ErrorCode::invalid_config);
    EXPECT_EQ(code(404, ""), ErrorCode::invalid_config);
    EXPECT_EQ(code(403, "RequestTimeTooSkewed"), ErrorCode::invalid_config);
    EXPECT_EQ(code(503, "SlowDown"), ErrorCode::throttling_quota_exceeded);
    EXPECT_EQ(code(502, "<"), ErrorCode::io_error);
}

TEST_F(S3StoreTest, Status200AloneIsNoSuccess) {
    respond(200, "<html/>");
    EXPECT_FALSE(run(store->put_bytes("a b", Buffer::copy_of("abc"), kNever)));
    EXPECT_EQ(http->requests.back().url, "http://127.0.0.1:1/b/p/a%20b");
    EXPECT_EQ(http->requests.back().headers["content-md5"], "kAFQmDzST7DWlj99KOF/cg==");
    respond(200, "<html/>");
    EXPECT_FALSE(run(store->list("", "", kNever)));
    respond(200, "<DeleteResult><Error><Code>InternalError</Code></Error></DeleteResult>");
    EXPECT_FALSE(run(store->remove({"k"}, kNever)));
}

TEST_F(S3StoreTest, AThrottledUploadIsNotReadAgainForItsChecksum) {
    struct CountedBody final : ObjectBody {
        [[nodiscard]] uint64_t size() const override { return 3; }
        Task<Result<Buffer>> read(uint64_t position) override {
            ++reads;
            co_return Buffer::copy_of("abc").slice(position, 1);
        }
        int reads = 0;
    } body;
    for (int attempt = 0; attempt < 3; ++attempt) {
        respond(503, "<Error><Code>SlowDown</Code></Error>");
        EXPECT_FALSE(run(store->put("k", body, kNever)));
        EXPECT_EQ(http->requests.back().headers["content-md5"], "kAFQmDzST7DWlj99KOF/cg==");
    }
    EXPECT_EQ(body.reads, 3);
}

TEST_F(S3StoreTest, ARegionIsLearnedUnlessItIsConfigured) {
    respond(301, "", {{"x-amz-bucket-region", "eu-west-1"}});
    EXPECT_EQ(next_key(), "KEY");
    EXPECT_TRUE(http->requests.back().headers["authorization"].contains("/eu-west-1/"));
    open({{"AWS_ACCESS_KEY_ID", "K"}, {"AWS_SECRET_ACCESS_KEY", "S"}, {"AWS_REGION", "us-west-2"}});
    respond(400, "<Error><Region>eu-west-1</Region></Error>");
    EXPECT_TRUE(next_key().contains("is in region eu-west-1, not in us-west-2"));
}

TEST_F(S3StoreTest, AProfileIsReadAgainAndAMissingOneDoesNotFallThrough) {
    write("/keys",
          "\xef\xbb\xbf[ x ]\r\nAWS_ACCESS_KEY_ID = ONE # "
          "old\r\naws_secret_access_key=s\r\n[default]\r\naws_access_key_id=NO");
    open({{"AWS_SHARED_CREDENTIALS_FILE", "/keys"}, {"AWS_PROFILE", "x"}});
    EXPECT_EQ(next_key(), "ONE");
    write("/keys", "[x]\naws_access_key_id=TWO\naws_secret_access_key=s");
    wait_minutes(2);
    EXPECT_EQ(next_key(), "TWO");
    open({{"AWS_SHARED_CREDENTIALS_FILE", "/keys"}, {"AWS_PROFILE", "y"}});
    EXPECT_TRUE(next_key().contains("no profile y"));
    EXPECT_TRUE(http->requests.empty());
}

TEST_F(S3StoreTest, WebIdentityCredentialsSurviveAFailedRenewal) {
    const auto issue = [this](const std::string& key) {
        respond(200,
                "<R><Credentials><AccessKeyId>" + key +
                    "</AccessKeyId><SecretAccessKey>s</SecretAccessKey><SessionToken>t</"
                    "SessionToken><Expiration>2999-01-01T00:00:00Z</Expiration></Credentials></R>");
    };
    write("/token", "first\n");
    open({{"AWS_WEB_IDENTITY_TOKEN_FILE", "/token"}, {"AWS_ROLE_ARN", "arn:r"}});
    issue("ONE");
    EXPECT_EQ(next_key(), "ONE");
    EXPECT_EQ(http->requests.back().headers["x-amz-security-token"], "t");
    write("/token", "second");
    wait_minutes(61);
    respond(500, "");
    EXPECT_EQ(next_key(), "ONE");
    EXPECT_TRUE(http->requests.at(2).body.text().ends_with("WebIdentityToken=second"));
    wait_minutes(1);
    issue("TWO");
    EXPECT_EQ(next_key(), "TWO");
}

TEST_F(S3StoreTest, AgentsGetTheirTokensPastAnyProxy) {
    const char* const json = R"({"AccessKeyId":"ROLE","SecretAccessKey":"s","Token":"t"})";
    open({{"AWS_CONTAINER_CREDENTIALS_FULL_URI", "http://127.0.0.1:3/c"},
          {"AWS_CONTAINER_AUTHORIZATION_TOKEN", "pod"}});
    respond(200, json);
    EXPECT_EQ(next_key(), "ROLE");
    EXPECT_EQ(http->requests.at(0).headers["authorization"], "pod");
    open({});
    for (const char* const body : {"session", "role", json}) respond(200, body);
    EXPECT_EQ(next_key(), "ROLE");
    EXPECT_EQ(http->requests.at(2).url,
              "http://127.0.0.1:2/latest/meta-data/iam/security-credentials/role");
    EXPECT_EQ(http->requests.at(2).headers["x-aws-ec2-metadata-token"], "session");
    EXPECT_TRUE(http->requests.at(2).bypasses_proxy);
    open({{"AWS_EC2_METADATA_DISABLED", "true"}});
    EXPECT_TRUE(next_key().contains("found no credentials"));
    EXPECT_TRUE(http->requests.empty());
}

}  // namespace
}  // namespace ottla::remote
