// SPDX-License-Identifier: Apache-2.0
#include "app/common/mounted_secrets.h"

#include <gtest/gtest.h>

namespace ottla::app {
namespace {

Result<std::string> read(const std::string& name) {
    if (name == "/etc/kafka/secrets/store_creds") return "secret\n";
    if (name == "/etc/kafka/jaas.conf") return "KafkaServer {};";
    return fail(ErrorCode::not_found, name);
}

TEST(MountedSecrets, AreReadAsKafkasImageReadsThem) {
    const auto values = mounted_secrets(
        {{"KAFKA_SSL_KEYSTORE_FILENAME", "broker.jks"},
         {"KAFKA_SSL_KEYSTORE_CREDENTIALS", "store_creds"},
         {"KAFKA_OPTS", "-Xmx1G -Djava.security.auth.login.config=/etc/kafka/jaas.conf -Dx=y"},
         {"RP_BOOTSTRAP_USER", "admin:secret"},
         {"KAFKA_BROKER_ID", "1"}},
        read);
    ASSERT_TRUE(values);
    EXPECT_EQ(*values, (KeyValues{{"ssl.keystore.location", "/etc/kafka/secrets/broker.jks"},
                                  {"ssl.keystore.password", "secret"},
                                  {"ottla.jaas.config", "KafkaServer {};"},
                                  {"ottla.first.users", "admin:secret"}}));
    EXPECT_TRUE(names_mounted_secret("KAFKA_SSL_KEY_CREDENTIALS"));
}

TEST(MountedSecrets, AFileThatIsNotThereIsNamed) {
    const auto values = mounted_secrets({{"KAFKA_SSL_KEY_CREDENTIALS", "gone"}}, read);
    ASSERT_FALSE(values);
    EXPECT_EQ(values.error().detail, "KAFKA_SSL_KEY_CREDENTIALS: /etc/kafka/secrets/gone");
    EXPECT_TRUE(mounted_secrets({{"KAFKA_OPTS", "-Xmx1G"}}, read)->empty());
}

}  // namespace
}  // namespace ottla::app
