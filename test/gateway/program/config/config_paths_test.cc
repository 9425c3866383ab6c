// Where relative paths of a configuration lead.
#include "gateway/program/config/config_paths.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "test/gateway/program/folder.h"

namespace causeway::root {
namespace {

using testing::AllOf;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::StartsWith;

class ConfigPaths : public testing::Test {
protected:
    ConfigPaths() {
        folder_.write("etc/x", "");
        folder_.write("here/x", "");
    }
    void resolve(Config& config) const { resolve_paths(config, folder_ / "etc", folder_ / "here"); }

    TestFolder folder_;
};

TEST_F(ConfigPaths, LeadFromTheConfigurationWhereverTheHubIsStarted) {
    Config config;
    config.node.data_dir = "../var/data";
    config.rules_dir = "rules";
    config.listeners.resize(2);
    config.listeners[1].certificates.resize(1);
    for (const ConfigPath& one : paths_of(config)) {
        if (one.path->empty()) {
            *one.path = "tls/" + one.key;
        }
    }
    config.auth.jwks_file = "/run/keys";
    resolve(config);
    EXPECT_EQ(config.node.data_dir, folder_ / "var/data");
    EXPECT_EQ(config.rules_dir, folder_ / "etc/rules");
    EXPECT_EQ(config.auth.jwks_file, "/run/keys");
    EXPECT_EQ(config.listeners[1].certificates[0].private_key,
              folder_ / "etc/tls/listeners[1].certificates[0].private_key");
    for (const ConfigPath& one : paths_of(config)) {
        EXPECT_THAT(*one.path, StartsWith("/")) << one.key;
    }
    EXPECT_THAT(config.warnings, IsEmpty());
}

TEST_F(ConfigPaths, WhatIsInTheWorkingDirectoryGoesOnBeingUsed) {
    folder_.write("here/data/identity", "");
    folder_.write("here/rules/a.json", "[]");
    folder_.write("here/server.crt", "");
    folder_.write("etc/server.crt", "");
    folder_.write("etc/data/identity", "");
    Config config;
    config.node.data_dir = "data";
    config.rules_dir = "rules";
    config.tls.link.certificate = "server.crt";
    resolve(config);
    EXPECT_EQ(config.node.data_dir, folder_ / "here/data");
    EXPECT_EQ(config.rules_dir, folder_ / "here/rules");
    EXPECT_EQ(config.tls.link.certificate, folder_ / "here/server.crt");
    EXPECT_THAT(config.warnings,
                ElementsAre(AllOf(StartsWith("node.data_dir: " + (folder_ / "here/data") + " is"),
                                  HasSubstr(folder_ / "etc/data")),
                            StartsWith("rules_dir: "), StartsWith("cluster.certificate: ")));
}

TEST_F(ConfigPaths, AnythingOfTheSameNameIsNoData) {
    folder_.write("here/data/table.csv", "");
    folder_.write("here/rules/main.cc", "");
    folder_.write("etc/rules/a.json", "[]");
    Config config;
    config.rules_dir = "rules";
    resolve(config);
    EXPECT_EQ(config.node.data_dir, folder_ / "etc/data");
    EXPECT_EQ(config.rules_dir, folder_ / "etc/rules");
}

// `causeway cert init` makes its folder where it is run.
TEST_F(ConfigPaths, CertificatesDoNotHideTheHubsData) {
    folder_.write("here/data/certs/ca.crt", "");
    Config config;
    resolve(config);
    EXPECT_EQ(config.node.data_dir, folder_ / "here/data") << "those of a hub that has not run";
    folder_.write("etc/data/identity", "");
    config = {};
    resolve(config);
    EXPECT_EQ(config.node.data_dir, folder_ / "etc/data");
    EXPECT_THAT(config.warnings, IsEmpty());
    folder_.write("here/data/identity", "");
    resolve(config = {});
    EXPECT_EQ(config.node.data_dir, folder_ / "here/data");
}

TEST_F(ConfigPaths, AnEmptyFolderOfRulesGoesOnBeingOne) {
    folder_.write("here/rules/README", "");
    Config config;
    config.rules_dir = "rules";
    resolve(config);
    EXPECT_EQ(config.rules_dir, folder_ / "here/rules");
}

TEST_F(ConfigPaths, DataGoesWhereItCanBeWritten) {
    if (::geteuid() == 0) {
        // Root may write everywhere but there.
        Config config;
        resolve_paths(config, "/proc/self", folder_ / "here");
        EXPECT_EQ(config.node.data_dir, folder_ / "here/data");
        EXPECT_THAT(config.warnings, ElementsAre(HasSubstr("cannot be written")));
    }
}

TEST_F(ConfigPaths, TheCommandLineLeadsFromWhereItIsWritten) {
    const std::string file = folder_.write("etc/hub.json", R"({
        "node": {"data_dir": "data"}, "rules_dir": "rules-of-this-test",
        "listeners": [{"bind": "127.0.0.1:0", "anonymous": true}]})");
    const auto config = load_config({file, "mine", ""});
    ASSERT_TRUE(config) << config.error().message;
    EXPECT_EQ(config->node.data_dir, (std::filesystem::current_path() / "mine").string());
    EXPECT_EQ(config->rules_dir, folder_ / "etc/rules-of-this-test");
    EXPECT_EQ(load_config({"", "mine", ""})->node.data_dir, "mine");
    EXPECT_THAT(load_config({folder_ / "none", "", ""}).error().message,
                HasSubstr("/none: No such"));
}

TEST_F(ConfigPaths, AConfigurationThatIsPipedLiesInTheWorkingDirectory) {
    int ends[2];
    ASSERT_EQ(::pipe(ends), 0);
    const std::string_view text = R"({"listeners": [{"bind": "127.0.0.1:0", "anonymous": true}]})";
    ASSERT_EQ(::write(ends[1], text.data(), text.size()), static_cast<ssize_t>(text.size()));
    ::close(ends[1]);
    const auto config = load_config({"/proc/self/fd/" + std::to_string(ends[0]), "", ""});
    ::close(ends[0]);
    ASSERT_TRUE(config) << config.error().message;
    EXPECT_EQ(config->node.data_dir, (std::filesystem::current_path() / "data").string());
}

}  // namespace
}  // namespace causeway::root
