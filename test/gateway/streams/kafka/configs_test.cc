#include "gateway/streams/kafka/configs.h"

#include <gtest/gtest.h>

namespace causeway::broker {
namespace {

using Configs = std::vector<kafka::Config>;

TEST(KafkaConfigs, EachReachesItsSettingAndLeavesTheHubsOwnAlone) {
    const streaming::Settings own{.partitions = 9, .captures = {"a/#"}, .publish_topic = "b"};
    streaming::Settings settings = own;
    const Configs configs{{"cleanup.policy", "compact"},
                          {"retention.ms", "-1"},
                          {"retention.bytes", " 1 "},
                          {"min.compaction.lag.ms", "2"},
                          {"delete.retention.ms", "3"},
                          {"max.message.bytes", "4"},
                          {"segment.ms", "5"}};
    EXPECT_EQ(change_configs(configs, settings).error, kafka::Error::kNone);
    streaming::Settings wanted{9, false, true,    std::nullopt, 1, 2,
                               3, 4,     {"a/#"}, "b",          1, {{"segment.ms", "5"}}};
    wanted.retention_kind = streaming::RetentionKind::kWritten;
    EXPECT_EQ(settings, wanted);

    EXPECT_EQ(change_configs(Configs{}, settings).error, kafka::Error::kNone);
    wanted.batch_bytes_max = own.batch_bytes_max;
    wanted.foreign.clear();
    EXPECT_EQ(settings, wanted) << "what is left out deletes no record";
}

TEST(KafkaConfigs, AllThatIsDescribedCanBeSet) {
    Configs described;
    for (const auto& entry : topic_configs({})) {
        described.push_back(entry.config);
    }
    streaming::Settings settings;
    EXPECT_EQ(change_configs(described, settings).message, std::nullopt);
    settings.foreign.clear();
    EXPECT_EQ(settings, streaming::Settings{.retention_kind = streaming::RetentionKind::kWritten});
}

TEST(KafkaConfigs, ARefusalNamesItsConfig) {
    const Configs wrong{{"message.timestamp.type", "LogAppendTime"},
                        {"max.message.bytes", "4294967297"},
                        {"retention.ms", "9223372036854775808"},
                        {"retention.ms", std::nullopt},
                        {"delete.retention.ms", "-1"},
                        {"cleanup.policy", "compact,keep"},
                        {"captures", "#"}};
    for (const kafka::Config& config : wrong) {
        streaming::Settings settings;
        const Refusal refusal = change_configs(Configs{config}, settings);
        EXPECT_EQ(refusal.error, kafka::Error::kInvalidConfig);
        EXPECT_NE(refusal.message.value_or("").find(config.name), std::string::npos);
    }
}

}  // namespace
}  // namespace causeway::broker
