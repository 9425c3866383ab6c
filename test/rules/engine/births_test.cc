// Sparkplug's births: what a later message gets from them, and what they cost.
#include <gmock/gmock.h>

#include "core/base/encoding.h"
#include "core/keyed/catalog.h"
#include "rules/engine/codecs/births.h"
#include "rules/engine/memory/rehearsal.h"
#include "rules/engine/value.h"
#include "test/rules/engine/fixture.h"

namespace causeway::rules::births_test {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

constexpr const char* kEachMetric =
    "FOREACH decode(payload, 'sparkplug').metrics AS m DO m.name, m.value FROM "
    "'spBv1.0/+/NDATA/#', 'spBv1.0/+/DDATA/#', 'spBv1.0/+/DCMD/#'";
constexpr const char* kBorn = R"([{"name": "temp", "alias": 1, "datatype": 3, "int_value": 5}])";
constexpr const char* kMinus12 = R"([{"alias": 1, "int_value": 4294967284}])";
constexpr const char* kNamed = R"({"name":"temp","value":-12})";
constexpr const char* kUnnamed = R"({"value":4294967284})";

std::string rule_of(const std::string& sql) {
    return R"({"id": "r", "actions": [{"queue": {"name": "q"}}], "sql": )" + json_string(sql) + "}";
}

std::string payload_of(const std::string& metrics) {
    Bench bench(rule_of("SELECT VALUE encode({'metrics': payload}, 'sparkplug') FROM 't'"));
    return bench.run("t", metrics).outputs.at(0).body;
}

class Plant {
public:
    explicit Plant(const std::string& file) : set_(compile_or_fail(file)), rehearsal_(*set_) {}

    std::vector<std::string> send_bytes(const std::string& below, const std::string& payload) {
        const std::string topic = "spBv1.0/" + below;
        MessageView message = message_on(topic, payload);
        message.registry.product = "plc";
        message.timestamp_ms = rehearsal_.keys().now();
        return lines(rehearsal_.run(message, {.random = random_}));
    }
    std::vector<std::string> send(const std::string& below, const std::string& metrics) {
        return send_bytes(below, payload_of(metrics));
    }
    std::vector<std::string> wait(SetMs time) {
        const Evaluation* timer =
            rehearsal_.next_timer(rehearsal_.keys().now() + time, {.random = random_});
        return timer == nullptr ? std::vector<std::string>() : lines(*timer);
    }
    [[nodiscard]] const RuleCounters& counters() const { return rehearsal_.counters()[0]; }

private:
    static std::vector<std::string> lines(const Evaluation& evaluation) {
        std::vector<std::string> all;
        all.reserve(evaluation.outputs.size() + evaluation.failures.size());
        for (const Output& output : evaluation.outputs) {
            all.push_back(output.body);
        }
        for (const Failure& failure : evaluation.failures) {
            all.push_back(failure.error);
        }
        return all;
    }

    std::shared_ptr<const RuleSet> set_;
    Rehearsal rehearsal_;
    Random random_{1};
};

TEST(Births, BelongToOneNodeOrDeviceUntilItsNext) {
    Plant plant(rule_of(kEachMetric));
    EXPECT_THAT(plant.send("g/NDATA/n", kMinus12), ElementsAre(kUnnamed));
    EXPECT_THAT(plant.send("g/NBIRTH/n", kBorn), IsEmpty());
    plant.send("g/DBIRTH/n/d", R"([{"name": "flow", "alias": 1, "datatype": 7}])");
    plant.send("g/NDEATH/n", "[]");
    EXPECT_THAT(plant.send("g/NDATA/n", kMinus12), ElementsAre(kNamed));
    for (const char* topic : {"g/DDATA/n/d", "g/DCMD/n/d"}) {
        EXPECT_THAT(plant.send(topic, kMinus12),
                    ElementsAre(R"({"name":"flow","value":4294967284})"));
    }
    EXPECT_THAT(plant.send("h/NDATA/n", kMinus12), ElementsAre(kUnnamed));
    plant.send("g/NBIRTH/n", R"([{"name": "temp", "alias": 2, "datatype": 3}])");
    EXPECT_THAT(plant.send("g/NDATA/n", kMinus12), ElementsAre(kUnnamed));
    plant.send("g/NBIRTH/n", kBorn);
    plant.send_bytes("g/NBIRTH/n", "\xFF");
    EXPECT_THAT(plant.send("g/NDATA/n", kMinus12), ElementsAre(kUnnamed));
    const RuleCounters& count = plant.counters();
    EXPECT_THAT(
        (std::array{count.matched, count.remembered, count.recalled, count.passed, count.unborn}),
        ElementsAre(7, 7, 7, 7, 4));
    const std::string long_node(300, 'n');
    plant.send("g/NBIRTH/" + long_node, kBorn);
    plant.send("g/NBIRTH/" + long_node + "2", "[]");
    EXPECT_THAT(plant.send("g/NDATA/" + long_node, kMinus12), ElementsAre(kNamed));
}

TEST(Births, AddOnlyWhatWasNotSent) {
    Plant plant(rule_of(kEachMetric));
    plant.send("g/NBIRTH/n", kBorn);
    EXPECT_THAT(plant.send("g/NDATA/n", R"([{"name": "temp", "int_value": 4294967284},
        {"name": "", "datatype": 0, "alias": 1, "int_value": 4294967284},
        {"alias": 1, "datatype": 7, "int_value": 4294967284}, {"alias": 1, "is_null": true}])"),
                ElementsAre(kNamed, kNamed, R"({"name":"temp","value":4294967284})",
                            R"({"name":"temp","value":null})"));
    const std::string whole = payload_of(kMinus12);
    EXPECT_THAT(plant.send_bytes("g/NDATA/n", whole.substr(0, whole.size() - 1)),
                ElementsAre(HasSubstr("damaged")));
}

TEST(Births, ReachIntoArraysDataSetsAndTemplates) {
    Plant plant(R"([{"product": "plc", "decoder": "sparkplug"}, )" +
                rule_of("SELECT VALUE [payload.metrics[1].value, payload.metrics[2].value.records, "
                        "payload.metrics[3].value.by_name, "
                        "payload.metrics[3].value.parameters[1].value] FROM 'spBv1.0/+/NDATA/+'") +
                "]");
    plant.send("g/NBIRTH/n", R"([{"name": "words", "alias": 1, "datatype": 23},
        {"name": "log", "alias": 2, "datatype": 16, "dataset_value": {"columns": ["t"], "types": [1]}},
        {"name": "motor", "alias": 3, "datatype": 19, "template_value": {
          "parameters": [{"name": "min", "type": 2}],
          "metrics": [{"name": "rpm", "alias": 1, "datatype": 3}, {"name": "idle", "datatype": 11},
            {"name": "fan", "datatype": 19, "template_value": {"metrics": [{"name": "t", "datatype": 1}]}}]}}])");
    EXPECT_THAT(plant.send("g/NDATA/n", R"([{"alias": 1, "bytes_value": "AB"},
        {"alias": 2, "dataset_value": {"rows": [{"elements": [{"int_value": 255}]}]}},
        {"alias": 3, "template_value": {"parameters": [{"name": "min", "int_value": 65534}],
          "metrics": [{"alias": 1, "int_value": 4294967293},
            {"name": "fan", "template_value": {"metrics": [{"name": "t", "int_value": 252}]}}]}}])"),
                ElementsAre(R"([[16961],[{"t":-1}],{"rpm":-3,"fan":{"t":-4}},-2])"));
}

TEST(Births, ServeARuleWithMemoryAlsoAtItsTimer) {
    Plant plant(
        rule_of("SELECT decode(payload, 'sparkplug').metrics[1].name AS name, "
                "decode(payload, 'sparkplug').metrics[1].value AS \"value\" "
                "FROM 'spBv1.0/+/NDATA/+' WHERE held_for(\"value\" < 0, '1m')"));
    plant.send("g/NBIRTH/n", kBorn);
    EXPECT_THAT(plant.send("g/NDATA/n", kMinus12), IsEmpty());
    EXPECT_THAT(plant.wait(60'000), ElementsAre(kNamed));
}

TEST(Births, LastWhileTheyAreUsed) {
    Plant plant(rule_of(kEachMetric));
    plant.send("g/NBIRTH/n", kBorn);
    for (int year = 0; year < 3; ++year) {
        plant.wait(kSparkplugBirthsBudget.key_expiry_ms - 1);
        EXPECT_THAT(plant.send("g/NDATA/n", kMinus12), ElementsAre(kNamed));
    }
    plant.wait(kSparkplugBirthsBudget.key_expiry_ms);
    EXPECT_THAT(plant.send("g/NDATA/n", kMinus12), ElementsAre(kUnnamed));
}

TEST(Births, HoldUpNoOtherRule) {
    Plant archive(R"([{"product": "plc", "decoder": "sparkplug"}, )" +
                  rule_of("SELECT VALUE raw_payload() FROM 'spBv1.0/#'") + "]");
    EXPECT_THAT(archive.send("g/NDATA/n", kMinus12), ElementsAre(payload_of(kMinus12)));
    EXPECT_EQ(archive.counters().remembered, 0U);
    for (const char* other : {"spBv1.0/STATE/host", "spBv1.0/g/NDATA", "spBv1.0/g/NDATA/n/d",
                              "spBv1.0/g//n", "spBv1.0/", "spAv1.0/g/NDATA/n"}) {
        EXPECT_FALSE(sparkplug_topic(other)) << other;
    }
}

// Metrics from alias `first` on, with names of 40 characters if they are `born`.
std::string many_metrics(std::uint64_t first, std::uint64_t count, bool born) {
    std::string payload;
    for (std::uint64_t alias = first; alias < first + count; ++alias) {
        std::string metric;
        ByteWriter out(metric);
        if (born) {
            out.u8(0x0A);
            out.string(std::string(34, 'm') + std::to_string(100'000 + alias));
            out.raw("\x20\x01");
        }
        out.u8(0x10);
        out.varint(alias);
        out.raw("\x50\xFF\x01");
        ByteWriter(payload).u8(0x12);
        ByteWriter(payload).string(metric);
    }
    return payload;
}

TEST(Births, MayBeFarLargerThanWhatARuleCanDecode) {
    Plant plant(rule_of(kEachMetric));
    const std::string birth = many_metrics(0, 19'000, true);
    ASSERT_LT(birth.size(), 1U << 20U);
    plant.send_bytes("g/NBIRTH/n", birth);
    EXPECT_THAT(plant.send_bytes("g/NDATA/n", many_metrics(13'999, 1, false)),
                ElementsAre(HasSubstr(R"(m113999","value":-1})")));
    EXPECT_THAT(plant.send_bytes("g/NDATA/n", many_metrics(18'999, 1, false)),
                ElementsAre(R"({"value":255})"));
    EXPECT_EQ(plant.counters().unborn, 1U);
    // As many as fit the budget without a birth.
    for (const char* topic : {"g/NDATA/unborn", "g/NDATA/n"}) {
        EXPECT_EQ(plant.send_bytes(topic, many_metrics(0, 700, false)).size(), 700U) << topic;
    }
}

TEST(Births, OneThatIsRefusedLeavesNoOutdatedOne) {
    keyed::RuleStateTotals totals;
    const std::string row =
        keyed::apply_observation({}, birth_observation("k", payload_of(kBorn), 1'000), 0, totals)
            .encoded_state;
    keyed::Observation larger = birth_observation("k", many_metrics(0, 9, true), 1'000);
    larger.budget.bytes_max = row.size();
    EXPECT_EQ(keyed::apply_observation(row, larger, 0, totals).encoded_state, "");
    EXPECT_THAT((std::array{totals.keys, totals.bytes, totals.refused_messages}),
                ElementsAre(0, 0, 1));
}

TEST(Births, ADamagedCatalogGivesNothingFromOutside) {
    const std::string catalog = keyed::encode_id_map({{1, "a"}, {5, "bc"}, {9, "d"}});
    EXPECT_EQ(keyed::find_in_id_map(catalog, 5), "bc");
    EXPECT_EQ(keyed::find_in_id_map(catalog, 6), "");
    for (std::size_t at = 0; at < catalog.size(); ++at) {
        EXPECT_EQ(keyed::find_in_id_map(catalog.substr(0, at), 9), "");
        EXPECT_LE(keyed::find_in_id_map(std::string(catalog).replace(at, 1, "\xFF"), 5).size(), 4U);
    }
}

}  // namespace
}  // namespace causeway::rules::births_test
