// The configuration as variables of the environment.
#include "gateway/program/config/variables.h"

#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "gateway/program/config/config_paths.h"
#include "gateway/program/config/known_keys.h"
#include "test/checkout.h"
#include "test/gateway/program/folder.h"

namespace causeway::root::variables_test {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::StartsWith;

constexpr const char* kFile = R"({"node": {"id": "of-the-file"}, "limits": {"loops": 3},
    "listeners": [{"bind": "127.0.0.1:1", "anonymous": true}], "api": {"bind": "127.0.0.1:2"}})";

class Variables : public testing::Test {
protected:
    [[nodiscard]] static Config good(const Environment& environment, const std::string& file = "") {
        auto config = load_config({file, "", ""}, environment);
        EXPECT_TRUE(config) << config.error().message;
        return config ? *config : Config();
    }
    [[nodiscard]] static std::string fault(const Environment& environment,
                                           const std::string& file = "") {
        const auto config = load_config({file, "", ""}, environment);
        return config ? "it was taken" : config.error().message;
    }

    TestFolder folder_;
    std::string file_ = folder_.write("causeway.json", kFile);
};

TEST_F(Variables, GoBeforeTheFileAndBehindTheCommandLine) {
    const Environment set{{"CAUSEWAY__LISTENERS__0__BIND", "[::1]:7"},
                          {"CAUSEWAY__LIMITS__LOOPS", "null"},
                          {"CAUSEWAY__NODE__KEEP_LAST_GOOD", "False"},
                          {"CAUSEWAY__NODE__DATA_DIR", "here\r\n"}};
    const Config config = good(set, file_);
    EXPECT_EQ(config.node.name, "of-the-file");
    EXPECT_EQ(config.listeners.at(0).bind.text(), "[::1]:7");
    EXPECT_TRUE(config.listeners.at(0).policy.anonymous);
    EXPECT_EQ(config.gateway.loops, 0U);
    EXPECT_FALSE(config.files.keep_last_good);
    EXPECT_EQ(config.node.data_dir, (std::filesystem::current_path() / "here").string());
    EXPECT_EQ(load_config({file_, "/mine", ""}, set)->node.data_dir, "/mine");
}

TEST_F(Variables, TextThatLooksLikeSomethingElseStaysText) {
    for (const char* id : {"7", "007", "+7", "1.10", "1e3", "TRUE", "99999999999999999999999"}) {
        const Config config = good({{"CAUSEWAY__NODE__ID", id},
                                    {"CAUSEWAY__AUTH__JWT_ISSUER", id},
                                    {"CAUSEWAY__LIMITS__LOOPS", "7"}});
        EXPECT_EQ(config.node.name, id);
        EXPECT_EQ(config.auth.settings.jwt.issuer, id);
        EXPECT_EQ(config.gateway.loops, 7U);
    }
    EXPECT_EQ(good({{"CAUSEWAY__NODE__ID", "\"null\""}}).node.name, "null");
}

TEST_F(Variables, NeedNoFile) {
    EXPECT_EQ(good({{"CAUSEWAY__LOG_LEVEL", "debug"}}).listeners.at(0).bind.port, 1883);
    const Config core = good({{"CAUSEWAY__NODE__ROLES", "core"}});
    EXPECT_TRUE(core.listeners.empty());
    const Config joining = good({{"CAUSEWAY__NODE__ROLES", "gateway, core"},
                                 {"CAUSEWAY__CLUSTER", R"({"name": "c", "ca": "a", // whole
                                    "certificate": "b", "private_key": "k",})"},
                                 {"CAUSEWAY__CLUSTER__ADDRESS", "127.0.0.1:7"},
                                 {"CAUSEWAY__CLUSTER__SEEDS", "[::1]:8,127.0.0.1:9"},
                                 {"CAUSEWAY__CLUSTER__SEEDS__2", "127.0.0.1:10"}});
    ASSERT_EQ(joining.node.seeds.size(), 3U);
    EXPECT_EQ(joining.node.seeds[0].first, "::1");
    EXPECT_EQ(joining.tls.link.private_key, "k");
}

TEST_F(Variables, NumberTheItemsOfAList) {
    Environment set;
    for (int i = 0; i < 12; ++i) {
        const std::string item = "CAUSEWAY__LISTENERS__" + std::to_string(i);
        set[item] = R"({"auth": ["password"]})";
        set[item + "__BIND"] = "127.0.0.1:" + std::to_string(100 + i);
    }
    const Config config = good(set);
    ASSERT_EQ(config.listeners.size(), 12U);
    EXPECT_EQ(config.listeners[10].bind.port, 110);
    EXPECT_EQ(fault({{"CAUSEWAY__LISTENERS__2__ANONYMOUS", "true"}}, file_),
              "CAUSEWAY__LISTENERS__2__ANONYMOUS: listeners has no item 1; number the items from "
              "0, without a gap");
}

TEST_F(Variables, KeepTheSpellingOfAnOperator) {
    const Config config =
        good({{"CAUSEWAY__API", R"({"certificate": "a", "private_key": "b", "client_ca": "c"})"},
              {"CAUSEWAY__API__OPERATORS__ANN", "admin"},
              {"CAUSEWAY__API__OPERATORS__McCoy", "admin"},
              {"CAUSEWAY__API__OPERATORS__7", "admin"}});
    EXPECT_THAT(
        config.api.access.operators,
        testing::ElementsAre(testing::Key("7"), testing::Key("McCoy"), testing::Key("ann")));
}

TEST_F(Variables, OneThatNamesNoKeyIsToldTheNearest) {
    for (const auto& [wrong, meant] : std::vector<std::pair<std::string, std::string>>{
             {"NODE_ID", "NODE__ID"},
             {"DATA_DIR", "NODE__DATA_DIR"},
             {"LOG__LEVEL", "LOG_LEVEL"},
             {"LIMIT__LOOPS", "LIMITS__LOOPS"},
             {"LISTENERS__BIND", "LISTENERS__0__BIND"},
             {"LISTENERS__1__ANONYMUS", "LISTENERS__1__ANONYMOUS"}}) {
        EXPECT_THAT(fault({{"CAUSEWAY__" + wrong, "true"}}, file_),
                    AllOf(StartsWith("CAUSEWAY__" + wrong + ": no such key"),
                          HasSubstr("the nearest is CAUSEWAY__" + meant + ".")));
    }
    for (const std::string& odd : {std::string(), std::string("_"), std::string("NODE__"),
                                   std::string("0"), std::string(100'000, '_')}) {
        EXPECT_THAT(fault({{"CAUSEWAY__" + odd, "1"}}), HasSubstr(": no such key"));
    }
    EXPECT_THAT(fault({{"CAUSEWAY__NEVER", "null"}}), HasSubstr(": no such key"));
}

TEST_F(Variables, AFaultNamesItsVariable) {
    EXPECT_THAT(fault({{"CAUSEWAY__LIMITS__LOOPS", "257"}}, file_),
                StartsWith("CAUSEWAY__LIMITS__LOOPS: limits.loops: must be a whole number from 0"));
    EXPECT_THAT(fault({{"CAUSEWAY__WAL__BYTES_MAX", "1GiB"}}), HasSubstr("1073741824"));
    EXPECT_THAT(fault({{"CAUSEWAY__LISTENERS", R"([{"bind": 1}])"}}, file_),
                StartsWith("CAUSEWAY__LISTENERS: listeners[0].bind: must be a string"));
    EXPECT_THAT(fault({{"CAUSEWAY__LISTENERS", "[{bind}]"}}),
                StartsWith("CAUSEWAY__LISTENERS:1:3: not JSON"));
    EXPECT_THAT(fault({{"CAUSEWAY__LISTENERS__0__TYPE", "tls"}}, file_),
                StartsWith(file_ + " (with CAUSEWAY__LISTENERS__0__TYPE): listeners[0].certif"));
    EXPECT_THAT(fault({{"CAUSEWAY__LISTENERS__0__TYPE", "tls"}}),
                StartsWith("CAUSEWAY__LISTENERS__0__CERTIFICATE: listeners[0].certificate: a TLS"));
}

TEST_F(Variables, ReachEveryKeyOfTheManual) {
    const KnownKeys known;
    std::ifstream page(in_checkout("docs/reference/configuration.md"));
    std::size_t count = 0;
    for (std::string line; std::getline(page, line);) {
        if (!line.starts_with("| `")) {
            continue;
        }
        std::string key = line.substr(3, line.find('`', 3) - 3);
        for (std::size_t list = 0; (list = key.find("[]")) != std::string::npos;) {
            key.insert(list + 1, "0");
        }
        EXPECT_TRUE(known.has(key)) << key;
        EXPECT_TRUE(ConfigVariables(Environment{{variable_of_key(key), "1"}}).sets(key)) << key;
        ++count;
    }
    EXPECT_GT(count, 100U);
}

TEST_F(Variables, ARefusedConfigurationStillSaysHowToLog) {
    const std::string broken = folder_.write("broken.json", R"({"log_format" : "json", oops)");
    EXPECT_EQ(log_format_of_refused({broken, "", ""}, {}), LogFormat::kJson);
    EXPECT_EQ(log_format_of_refused({broken, "", ""}, {{"CAUSEWAY__LOG_FORMAT", "text"}}),
              LogFormat::kText);
    EXPECT_EQ(log_format_of_refused({file_, "", ""}, {}), LogFormat::kText);
    EXPECT_EQ(log_format_of_refused({}, {{"CAUSEWAY__LOG_FORMAT", "JSON"}}), LogFormat::kJson);
}

}  // namespace
}  // namespace causeway::root::variables_test
