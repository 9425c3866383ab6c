// Reading and merging updates, against a model in plain JSON.
#include "core/shadow/tree.h"

#include <array>
#include <random>
#include <string>

#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "core/shadow/reading.h"

namespace causeway::shadow {
namespace {

using Json = nlohmann::json;

std::string text_of(std::string_view tree) {
    std::string text;
    append_values(tree, text);
    return text;
}

std::string change_of(const std::string& state) {
    return read_update(R"({"state":)" + state + "}").change.value_or("");
}

// No object in it is without a value, for there RFC 7386 makes an object and a shadow does not.
Json some_object(std::mt19937& random, int levels) {
    const std::array<Json, 6> leaves = {nullptr, 1, "\"\n温", Json::array({1, nullptr}), true, 0.5};
    Json object{{"z", random() % 2}};
    for (const char* key : {"", "a", "a\"", "a#", "温"}) {
        if (const std::size_t kind = random() % 12; kind < leaves.size()) {
            object[key] = leaves.at(kind);
        } else if (kind < 9 && levels > 1) {
            object[key] = some_object(random, levels - 1);
        }
    }
    return object;
}

Json expected_delta(const Json& desired, const Json& reported) {
    Json delta = Json::object();
    for (const auto& [key, wanted] : desired.items()) {
        const Json had = reported.value(key, Json());
        const bool nested = wanted.is_object() && had.is_object();
        if (Json part = nested ? expected_delta(wanted, had) : wanted;
            nested ? !part.empty() : wanted != had) {
            delta[key] = std::move(part);
        }
    }
    return delta;
}

TEST(ShadowTree, MergesAsAMergePatchDoes) {
    std::mt19937 random(7);  // NOLINT(cert-msc32-c,cert-msc51-cpp): a failure must come again
    std::string state;
    Json model = Json::object();
    for (std::uint64_t time_s = 1; time_s <= 2'000; ++time_s) {
        const Json update{{random() % 2 == 0 ? "desired" : "reported",
                           random() % 10 == 0 ? Json() : some_object(random, 3)}};
        state = merged(state, change_of(update.dump()), time_s);
        model.merge_patch(update);
        ASSERT_TRUE(is_tree(state));
        ASSERT_EQ(Json::parse(text_of(state)), model) << update;
        ASSERT_EQ(json_size(state), model.dump().size());
        ASSERT_EQ(Json::parse(text_of(delta_of(state))),
                  expected_delta(model.value("desired", Json::object()),
                                 model.value("reported", Json::object())));
    }
}

TEST(ShadowTree, EqualValuesMakeNoDelta) {
    const std::string state = merged({}, change_of(R"({
        "desired": {"n": 1.0, "z": -0.0, "t": "\u00e4", "l": [{"b": 1e2, "a": 0}]},
        "reported": {"n": 1, "z": 0, "t": "ä", "l": [{"a": 0, "b": 100}]}})"),
                                     1);
    EXPECT_NE(part_of(state, kDesired), "");
    EXPECT_EQ(delta_of(state), "");
}

TEST(ShadowTree, ARemovalMakesNothing) {
    const std::string removal = change_of(R"({"desired": {"a": {"b": null}}})");
    EXPECT_FALSE(writes(removal));
    EXPECT_EQ(text_of(merged({}, removal, 1)), "{}");
    EXPECT_TRUE(writes(change_of(R"({"desired": {"a": {}}})")));
}

TEST(ShadowReading, ARefusalKeepsItsToken) {
    for (const std::string state :
         {R"({"reported": {"a": 1, "a": 2}})", R"({"other": {}})", "[]"}) {
        const Document read = read_update(R"({"state": )" + state + R"(, "clientToken": "t\""})");
        EXPECT_EQ(read.status, 400) << state;
        EXPECT_EQ(read.token, R"(t\")");
    }
    EXPECT_EQ(read_update("\xEF\xBB\xBF{\"state\": {}}\r\n").status, 0);
}

TEST(ShadowReading, AnyBytesBecomeOneValue) {
    EXPECT_EQ(as_json_value(R"( {"a": [1, 2]} )"), R"({"a":[1,2]})");
    EXPECT_EQ(as_json_value(R"(1}, "desired": {)"), R"("1}, \"desired\": {")");
    EXPECT_EQ(as_json_value("\xFF"), R"({"base64":"/w=="})");
}

}  // namespace
}  // namespace causeway::shadow
