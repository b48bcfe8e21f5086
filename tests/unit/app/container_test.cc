// SPDX-License-Identifier: Apache-2.0
// The rules of the container image, on a container that is made up. tests/suites/docker runs real ones, and
// covers app/container/data_owner, app/daemon/node_configuration and app/kafka_tools/kafka_storage.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "app/container/image.h"
#include "app/container/this_container.h"
#include "config/listener_protection.h"
#include "node/partitions/initial_topics.h"

namespace ottla::app::container {
namespace {

using testing::AllOf;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Pair;

constexpr const char* kKraftMeta = "version=1\ncluster.id=abc\nnode.id=1\n";

class Image : public testing::Test {
protected:
    Result<ImageConfig> try_with(Environment environment) {
        Sources sources;
        sources.environment = std::move(environment);
        host_.read = [this](const std::string& path) -> Result<std::string> {
            if (files_.contains(path)) return files_.at(path);
            return fail(ErrorCode::not_found, path + ": missing");
        };
        host_.list = [this](const std::string& folder) {
            std::vector<std::string> names;
            for (const auto& [path, content] : files_) {
                if (!path.starts_with(folder + "/")) continue;
                const std::string rest = path.substr(folder.size() + 1);
                names.push_back(rest.substr(0, rest.find('/')));
            }
            return names;
        };
        host_.can_write = [this](const std::string&) { return is_writable_; };
        return configure_image(std::move(sources), host_);
    }
    Configured with(Environment environment) {
        auto image = try_with(std::move(environment));
        EXPECT_TRUE(image) << (image ? "" : image.error().detail);
        return image ? std::move(image->configured) : Configured();
    }
    std::string value(std::string_view key, Environment environment) {
        return with(std::move(environment)).settings.find(key).value_or("(unset)");
    }
    std::string error(Environment environment) {
        const auto image = try_with(std::move(environment));
        return image ? "(none)" : image.error().detail;
    }
    void mount(std::string path) { host_.mounts.push_back({std::move(path), true, true}); }

    Host host_{.name = "0123456789a2",
               .mounts = {{"/", false, true}, {"/var/lib/kafka/data", false, true}},
               .read = {},
               .list = {},
               .can_write = {}};
    std::map<std::string, std::string> files_{{"/etc/kafka/docker/server.properties", "node.id=1"}};
    bool is_writable_ = true;
    const Environment confluent_{{"KAFKA_NODE_ID", "1"}};
    const Environment bitnami_{{"KAFKA_CFG_NODE_ID", "1"}};
};

TEST_F(Image, WithoutVolumesDataGoesWhereTheDialectPutsIt) {
    EXPECT_EQ(value("log.dirs", {{"KAFKA_HEAP_OPTS", "-Xmx1g"}}), "/tmp/kraft-combined-logs");
    EXPECT_EQ(value("log.dirs", confluent_), "/var/lib/kafka/data");
    EXPECT_EQ(value("log.dirs", bitnami_), "/bitnami/kafka/data");
    EXPECT_EQ(value("log.dirs", {{"KAFKA_LOG_DIRS", ""}}), "/var/lib/kafka/data");
    files_["/mnt/shared/config/server.properties"] = "node.id=1";
    EXPECT_EQ(value("log.dirs", {}), "/tmp/kafka-logs");
    is_writable_ = false;
    EXPECT_EQ(value("log.dirs", {}), "/var/lib/kafka/data");
}

TEST_F(Image, AMountedVolumeGetsTheDataInEveryDialect) {
    for (const auto& [volume, directory] : KeyValues{{"/var/lib/kafka/data", "/var/lib/kafka/data"},
                                                     {"/bitnami", "/bitnami/kafka/data"},
                                                     {"/bitnami/kafka", "/bitnami/kafka/data"},
                                                     {"/tmp/kafka-logs", "/tmp/kafka-logs"},
                                                     {"/kafka", "/kafka/kafka-logs"}}) {
        host_.mounts = {{volume, true, true}};
        for (const Environment& environment : {Environment(), confluent_, bitnami_}) {
            EXPECT_EQ(value("log.dirs", environment), directory);
            EXPECT_THAT(with(environment).warnings, IsEmpty());
        }
    }
}

TEST_F(Image, DataOfTheReleasedImageWinsWithAWarning) {
    mount("/var/lib/kafka/data");
    files_["/tmp/kafka-logs/meta.properties"] = kKraftMeta;
    files_["/var/lib/kafka/data/meta.properties"] = kKraftMeta;
    EXPECT_EQ(value("log.dirs", confluent_), "/tmp/kafka-logs");
    EXPECT_THAT(with(confluent_).warnings,
                ElementsAre(HasSubstr("/var/lib/kafka/data is not served"),
                            AllOf(HasSubstr("mounted at /var/lib/kafka/data is not used"),
                                  HasSubstr("will be lost"))));
}

TEST_F(Image, AVolumeThatIsNotUsedIsNamed) {
    mount("/etc/kafka/secrets");
    mount("/var/lib/kafka");  // The image's own volume hides a part of it.
    EXPECT_EQ(value("log.dirs", confluent_), "/var/lib/kafka/kafka-logs");
    EXPECT_THAT(with({{"KAFKA_LOG_DIRS", "/var/lib/kafka/data"}}).warnings,
                ElementsAre(HasSubstr("at /var/lib/kafka is not used")));
    mount("/data");
    EXPECT_THAT(with({{"KAFKA_LOG_DIRS", "/data2"}}).warnings,
                ElementsAre(HasSubstr("/var/lib/kafka"), HasSubstr("at /data is not used")));
}

TEST_F(Image, AVolumeForAllOfTmpGetsTheDataIfItIsTheOnlyOne) {
    mount("/tmp");
    EXPECT_EQ(value("log.dirs", confluent_), "/tmp/kafka-logs");
    EXPECT_EQ(value("log.dirs", {}), "/tmp/kraft-combined-logs");
    mount("/var/lib/kafka/data");
    EXPECT_EQ(value("log.dirs", confluent_), "/var/lib/kafka/data");
    EXPECT_THAT(with(confluent_).warnings, IsEmpty());
    EXPECT_FALSE(parse_mounts("9 8 0:5 / /tmp rw,nosuid - tmpfs tmpfs rw").at(0).is_from_user);
}

TEST_F(Image, AnEmptyVolumeOfAnyNameIsNamedIfTheDataIsNotKept) {
    mount("/mnt/storage");
    EXPECT_THAT(with(confluent_).warnings, ElementsAre(HasSubstr("at /mnt/storage is not used")));
    files_["/mnt/storage/client.properties"] = "";
    EXPECT_THAT(with(confluent_).warnings, IsEmpty());
}

TEST_F(Image, ADirectoryThatAloneIsNotOnAVolumeIsNamed) {
    mount("/var/lib/kafka/data");
    EXPECT_THAT(with({{"KAFKA_METADATA_LOG_DIR", "/opt/meta"}}).warnings,
                ElementsAre(HasSubstr("/opt/meta is not on a volume")));
}

TEST_F(Image, QuotesAreRemovedAlsoBeforeABlankOrACarriageReturn) {
    for (const char* text : {R"("/data")", R"("/data" )", "\"/data\" \r", " '/data'\t"}) {
        EXPECT_EQ(value("log.dirs", {{"KAFKA_LOG_DIRS", text}}), "/data");
    }
}

TEST_F(Image, ZooKeeperModeRunsAsOneNode) {
    const Configured configured =
        with({{"KAFKA_ZOOKEEPER_CONNECT", "zookeeper:2181"},
              {"KAFKA_ZOOKEEPER_CONNECTION_TIMEOUT_MS", "6000"},
              {"KAFKA_BROKER_ID", "2"},
              {"KAFKA_AUTHORIZER_CLASS_NAME", "kafka.security.authorizer.AclAuthorizer"}});
    EXPECT_THAT(configured.notes, ElementsAre(HasSubstr("running as a single node")));
    EXPECT_THAT(configured.warnings, IsEmpty());
    EXPECT_THAT(*configured.settings.find("authorizer.class.name"),
                HasSubstr("StandardAuthorizer"));
    EXPECT_THAT(with({{"KAFKA_ZOOKEEPER_CONNECT", "ignored"},
                      {"KAFKA_PROCESS_ROLES", "broker,controller"},
                      {"KAFKA_MIN_INSYNC_REPLICAS", "2"}})
                    .notes,
                IsEmpty());
}

TEST_F(Image, ZooKeeperModeWithSeveralBrokersIsRefusedByName) {
    for (const auto& [name, text] : KeyValues{{"KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR", "3"},
                                              {"KAFKA_CFG_MIN_INSYNC_REPLICAS", "2"},
                                              {"KAFKA_CREATE_TOPICS", "a:1:2"},
                                              {"KAFKA_BROKER_ID", "2"}}) {
        EXPECT_THAT(error({{"KAFKA_ZOOKEEPER_CONNECT", "z:2181"},
                           {"KAFKA_ADVERTISED_LISTENERS", "PLAINTEXT://kafka-2:9092"},
                           {name, text}}),
                    AllOf(HasSubstr(name), HasSubstr("implies several brokers")));
    }
}

TEST_F(Image, ADirectoryOfZooKeeperModeIsRefusedByName) {
    files_["/kafka/kafka-logs-0a1b/meta.properties"] = "version=0\nbroker.id=1001\n";
    EXPECT_THAT(error(confluent_),
                HasSubstr("/kafka/kafka-logs-0a1b was written by a broker in ZooKeeper mode"));
}

TEST_F(Image, ListenersAreDerivedFromTheAdvertisedOnes) {
    EXPECT_EQ(value("listeners", {{"KAFKA_ADVERTISED_LISTENERS", "'A://a:1, B://[::1]:2,'"}}),
              "A://0.0.0.0:1,B://0.0.0.0:2");
    EXPECT_EQ(value("listeners", {{"KAFKA_CFG_ADVERTISED_LISTENERS", "PLAINTEXT://a:19092"}}),
              "PLAINTEXT://:9092");
    EXPECT_EQ(value("listeners", {{"KAFKA_ADVERTISED_LISTENERS", "PLAINTEXT://a:1"},
                                  {"KAFKA_NODE_ID", "2"},
                                  {"KAFKA_CONTROLLER_QUORUM_VOTERS", "1@a:7,2@b:8"}}),
              "PLAINTEXT://0.0.0.0:1,CONTROLLER://:8");
    EXPECT_EQ(value("advertised.listeners", {{"KAFKA_ADVERTISED_HOST_NAME", "localhost"},
                                             {"KAFKA_ADVERTISED_PORT", "19092"},
                                             {"KAFKA_PORT", "tcp://10.0.0.1:9092"}}),
              "PLAINTEXT://localhost:19092");
    EXPECT_THAT(error({{"KAFKA_CFG_LISTENERS", "kafka:9092"}}), HasSubstr("KAFKA_CFG_LISTENERS: "));
    EXPECT_THAT(error({{"KAFKA_NUM_PARTITIONS", "many"}}), HasSubstr("KAFKA_NUM_PARTITIONS: "));
}

TEST_F(Image, AnUnusableAdvertisedHostMeansTheDialledAddress) {
    const Environment environment{{"KAFKA_LISTENERS", "A://:1,B://:2,C://:3,D://:4,E://:5"},
                                  {"KAFKA_CONTROLLER_LISTENER_NAMES", "E"},
                                  {"KAFKA_ADVERTISED_LISTENERS", "A://a:1,B://0.0.0.0:2,C://:3"}};
    EXPECT_EQ(value("ottla.dialled.listeners", environment), "B,C,D");
    EXPECT_EQ(value("advertised.listeners", environment), "A://a:1,B://:2,C://:3,D://:4");
    EXPECT_EQ(value("advertised.listeners", {}), "(unset)");
    host_.is_unreachable = true;
    EXPECT_EQ(value("advertised.listeners", {}), "PLAINTEXT://localhost:9092");
}

TEST_F(Image, TopicsAreReadInTheShapesOfWurstmeister) {
    EXPECT_EQ(value("ottla.create.topics", {{"KAFKA_CREATE_TOPICS", "\"a:1:1,b:2:1:compact\""}}),
              "a:1:1;b:2:1:compact");
    const auto topics = node::parse_initial_topics(
        value("ottla.create.topics", {{"KAFKA_CREATE_TOPICS", " a\n b:3::compact,delete\na:2:1\n"},
                                      {"KAFKA_CREATE_TOPICS_SEPARATOR", "$'\\n'"}}));
    ASSERT_TRUE(topics);
    ASSERT_EQ(topics->size(), 2U);
    EXPECT_EQ(topics->front().num_partitions, -1);
    EXPECT_EQ(topics->back().num_partitions, 3);
    EXPECT_EQ(topics->back().configs.at(0).value, "compact,delete");
    for (const char* text :
         {"a:x:1", "a:0:1", "a b:1:1", ":1:1", "a:1:1:shrink", "a:1:1:delete:x"}) {
        EXPECT_THAT(error({{"KAFKA_CREATE_TOPICS", text}}),
                    AllOf(HasSubstr("KAFKA_CREATE_TOPICS: "), HasSubstr(text)));
    }
}

std::map<std::string, std::string> plain_users(const Configured& configured, const char* listener) {
    const auto protection = broker::protection_of(configured.settings, listener);
    if (!protection) return {{"error", protection.error().detail}};
    return {protection->sasl.plain_users.begin(), protection->sasl.plain_users.end()};
}

TEST_F(Image, OneVariableGivesAFirstUser) {
    const Configured configured = with({{"KAFKA_LISTENERS", "SASL_PLAINTEXT://:9092"},
                                        {"KAFKA_OTTLA_FIRST_USERS", R"(admin:a"b\c)"}});
    EXPECT_THAT(plain_users(configured, "SASL_PLAINTEXT"), ElementsAre(Pair("admin", R"(a"b\c)")));
    EXPECT_THAT(with({{"KAFKA_OTTLA_FIRST_USERS", "a:b"}}).warnings,
                ElementsAre(HasSubstr("no listener requires a login")));
}

TEST_F(Image, BitnamisUsersBecomeLogins) {
    files_["/run/secrets/passwords"] = "one,two\n";
    Environment environment{
        {"KAFKA_CFG_LISTENERS", "CLIENT://:1,INTERNAL://:2,CONTROLLER://:3"},
        {"KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP",
         "CLIENT:SASL_PLAINTEXT,INTERNAL:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT"},
        {"KAFKA_CFG_INTER_BROKER_LISTENER_NAME", "INTERNAL"},
        {"KAFKA_CLIENT_USERS", "alice,bob"},
        {"KAFKA_CLIENT_PASSWORDS_FILE", "/run/secrets/passwords"},
        {"KAFKA_INTER_BROKER_USER", "node"},
        {"KAFKA_INTER_BROKER_PASSWORD", "three"},
        {"KAFKA_CONTROLLER_PASSWORD", "four"}};
    const Configured configured = with(environment);
    EXPECT_THAT(configured.warnings, IsEmpty());
    EXPECT_THAT(plain_users(configured, "CLIENT"),
                ElementsAre(Pair("alice", "one"), Pair("bob", "two")));
    EXPECT_EQ(plain_users(configured, "INTERNAL").at("node"), "three");
    EXPECT_THAT(plain_users(configured, "CONTROLLER"),
                ElementsAre(Pair("controller_user", "four")));
    EXPECT_EQ(configured.settings.find("ottla.first.users"), "alice:one;bob:two");
    environment["KAFKA_CLIENT_USERS"] = "alice";
    EXPECT_THAT(error(environment), HasSubstr("KAFKA_CLIENT_USERS has 1 users"));
}

TEST_F(Image, BitnamisDefaultUserExistsOnlyWithoutOthers) {
    Environment environment{{"KAFKA_CFG_LISTENERS", "SASL_PLAINTEXT://:9092"}};
    EXPECT_THAT(with(environment).warnings, ElementsAre(HasSubstr("default password")));
    EXPECT_EQ(value("ottla.first.users", environment), "user:bitnami");
    environment["KAFKA_CFG_SASL_ENABLED_MECHANISMS"] = "PLAIN";
    environment["KAFKA_CFG_LISTENER_NAME_SASL_PLAINTEXT_PLAIN_SASL_JAAS_CONFIG"] =
        R"(org.apache.kafka.common.security.plain.PlainLoginModule required user_a="b";)";
    EXPECT_EQ(value("ottla.first.users", environment), "(unset)");
    EXPECT_THAT(plain_users(with(environment), "SASL_PLAINTEXT"), ElementsAre(Pair("a", "b")));
}

TEST_F(Image, BitnamisKeyStoresRequireClientCertificates) {
    const Environment environment{{"KAFKA_CFG_LISTENERS", "SSL://:9092"},
                                  {"KAFKA_CERTIFICATE_PASSWORD", "'quoted'"}};
    EXPECT_THAT(error(environment), HasSubstr("kafka.keystore.jks cannot be read"));
    files_["/bitnami/kafka/config/certs/kafka.keystore.jks"] = "keys";
    EXPECT_EQ(value("ssl.keystore.password", environment), "'quoted'");
    EXPECT_EQ(value("ssl.client.auth", environment), "required");
}

TEST_F(Image, AnyMixOfVariablesGivesADirectoryOrAnError) {
    const std::vector<std::string> names = split_list(
        "LISTENERS,CFG_LISTENERS,ADVERTISED_LISTENERS,ADVERTISED_HOST_NAME,PORT,BROKER_ID,LOG_DIRS,"
        "ZOOKEEPER_CONNECT,CREATE_TOPICS,CREATE_TOPICS_SEPARATOR,CONTROLLER_QUORUM_VOTERS,"
        "CONTROLLER_LISTENER_NAMES,INITIAL_CONTROLLERS,CLIENT_USERS,CLIENT_PASSWORDS,"
        "OTTLA_FIRST_USERS,LISTENER_SECURITY_PROTOCOL_MAP");
    const std::vector<std::string> pieces = {
        "",    "2", ",",  ":", ";",    "\"",     "2@",
        "a:1", "/", "\n", "[", "SSL:", "A://:1", "SASL_PLAINTEXT://b2:2"};
    uint64_t state = 1;
    const auto pick = [&state](const std::vector<std::string>& from) {
        state = (state * 6364136223846793005U) + 1442695040888963407U;
        return from[(state >> 33U) % from.size()];
    };
    int accepted = 0;
    for (int round = 0; round < 500; ++round) {
        Environment environment;
        for (int i = 0; i < 5; ++i) {
            const std::string name = "KAFKA_" + pick(names);
            environment[name] += pick(pieces);
        }
        const auto image = try_with(environment);
        EXPECT_FALSE(image ? image->paths.log_directories.empty() : image.error().detail.empty())
            << testing::PrintToString(environment);
        accepted += image ? 1 : 0;
    }
    EXPECT_GT(accepted, 25);
}

TEST(ContainerMounts, AnAnonymousVolumeIsNotTheUsers) {
    const std::string anonymous = "/var/lib/docker/volumes/" + std::string(64, 'a') + "/_data";
    EXPECT_THAT(
        parse_mounts("1 0 0:1 / / rw - overlay overlay rw\n"
                     "2 1 0:2 / /proc rw - proc proc rw\n"
                     "3 1 8:1 " +
                     anonymous +
                     " /a rw,relatime - ext4 /dev/sda rw\n"
                     "4 1 8:1 /var/lib/docker/volumes/data/_data /b ro - ext4 /dev/sda rw\n"),
        ElementsAre(Mount{"/", false, true}, Mount{"/a", false, true}, Mount{"/b", true, false}));
}

}  // namespace
}  // namespace ottla::app::container
