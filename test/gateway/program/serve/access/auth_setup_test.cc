// The file of tokens' keys, read again when it is another.
#include "gateway/program/serve/access/auth_setup.h"

#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

namespace causeway::root {
namespace {

class AuthSetupTest : public testing::Test {
protected:
    AuthSetupTest() {
        std::string name = testing::TempDir() + "/auth.XXXXXX";
        folder_ = ::mkdtemp(name.data());
        config_.jwks_file = folder_ + "/jwks.json";
        write("k1");
        EXPECT_TRUE(setup_.open(config_, directory_, options_));
    }
    ~AuthSetupTest() override { std::filesystem::remove_all(folder_); }

    // With the key of this name, renamed into place.
    void write(const std::string& kid) const {
        const std::string fresh = config_.jwks_file + ".new";
        std::ofstream(fresh) << R"({"keys":[{"kty":"oct","kid":")" << kid
                             << R"(","k":"AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA"}]})";
        ::chmod(fresh.c_str(), 0600);
        std::filesystem::rename(fresh, config_.jwks_file);
    }

    std::string folder_;
    AuthConfig config_;
    registry::Directory directory_;
    net::AuthOptions options_;
    AuthSetup setup_;
};

TEST_F(AuthSetupTest, WhatFailedOnceIsTriedAgain) {
    EXPECT_EQ(setup_.read_again(), nullptr);
    write("k2");
    // Whoever this is may see the file and not read it: the file stays as it is.
    if (::geteuid() != 0) {
        GTEST_SKIP() << "only root can be somebody else for a moment";
    }
    constexpr uid_t kNobody = 65'534;
    ASSERT_EQ(::chmod(folder_.c_str(), 0755), 0);
    ASSERT_EQ(::seteuid(kNobody), 0);
    const auto failed = setup_.read_again();
    ASSERT_EQ(::seteuid(0), 0);
    EXPECT_EQ(failed, nullptr);
    EXPECT_NE(setup_.read_again(), nullptr);
    EXPECT_EQ(setup_.read_again(), nullptr);
}

TEST_F(AuthSetupTest, AnotherFileOfTheSameSizeAndDateIsAnother) {
    const auto date = std::filesystem::last_write_time(config_.jwks_file);
    write("k3");
    std::filesystem::last_write_time(config_.jwks_file, date);
    EXPECT_NE(setup_.read_again(), nullptr);
}

TEST(WithoutPermissions, NamesWhereSomebodyGetsInForNothing) {
    std::vector<ListenerConfig> listeners(6);
    listeners[0].policy.anonymous = true;
    listeners[1].verify = Verify::kRequired;
    listeners[2] = listeners[1];
    listeners[2].policy.permissions = std::make_shared<std::vector<auth::Permission>>();
    listeners[3].policy.schemes.add(auth::Scheme::kX509);
    listeners[4] = listeners[3];
    listeners[4].psk_file = "keys";
    listeners[5].psk_file = "keys";
    const auto lines = without_permissions(listeners);
    ASSERT_EQ(lines.size(), 3U);
    EXPECT_TRUE(lines[0].starts_with("listeners[1]: ")) << lines[0];
    EXPECT_TRUE(lines[0].ends_with("listeners[1].permissions")) << lines[0];
    EXPECT_TRUE(lines[1].starts_with("listeners[4]: ")) << lines[1];
    EXPECT_TRUE(lines[2].starts_with("listeners[5]: ")) << lines[2];
}

// As an identity provider does while the hub runs: a new key to sign with, and one of another kind.
TEST_F(AuthSetupTest, AForeignKeyDoesNotHoldUpARotation) {
    const std::string fresh = config_.jwks_file + ".new";
    std::ofstream(fresh) << R"({"keys":[{"kty":"RSA","use":"enc","alg":"RSA-OAEP","kid":"e1"},)"
                         << R"({"kty":"oct","kid":"k2","k":")" << std::string(43, 'Q') << "\"}]}";
    ::chmod(fresh.c_str(), 0600);
    std::filesystem::rename(fresh, config_.jwks_file);
    const auto settings = setup_.read_again();
    ASSERT_NE(settings, nullptr);
    ASSERT_EQ(settings->jwks->keys().size(), 1U);
    EXPECT_EQ(settings->jwks->keys().front().id, "k2");
}

TEST_F(AuthSetupTest, ASetWithoutKeysWithdrawsAll) {
    const std::string fresh = config_.jwks_file + ".new";
    std::ofstream(fresh) << R"({"keys":[]})";
    std::filesystem::rename(fresh, config_.jwks_file);
    const auto settings = setup_.read_again();
    ASSERT_NE(settings, nullptr);
    EXPECT_TRUE(settings->jwks->keys().empty());
    EXPECT_EQ(setup_.read_again(), nullptr);
    EXPECT_EQ(setup_.standings().at(0).fault, config_.jwks_file + ": holds no key");
    write("k2");
    EXPECT_NE(setup_.read_again(), nullptr);
    EXPECT_EQ(setup_.standings().at(0).fault, "");
}

TEST_F(AuthSetupTest, AHubStartsWithASetThatGetsItsKeysLater) {
    std::ofstream(config_.jwks_file) << R"({"keys":[]})";
    AuthSetup setup;
    net::AuthOptions options;
    ASSERT_TRUE(setup.open(config_, directory_, options));
    ASSERT_NE(options.settings->jwks, nullptr);
    EXPECT_TRUE(options.settings->jwks->keys().empty());
    EXPECT_EQ(setup.read_again(), nullptr);
    write("k1");
    EXPECT_NE(setup.read_again(), nullptr);
}

// The only key is withdrawn while the hub is down.
TEST_F(AuthSetupTest, ARestartWithoutKeysTakesNoCopyOfThem) {
    KeptFiles kept(folder_ + "/last-good", true);
    const auto start = [&] {
        AuthSetup setup;
        net::AuthOptions options;
        const auto opened = setup.open(config_, directory_, options, &kept);
        EXPECT_TRUE(opened) << opened.error().message;
        return options.settings->jwks->keys().size();
    };
    EXPECT_EQ(start(), 1U);
    std::ofstream(config_.jwks_file) << "{";
    EXPECT_EQ(start(), 1U) << "broken: the copy";
    std::ofstream(config_.jwks_file) << R"({"keys":[]})";
    EXPECT_EQ(start(), 0U);
    std::ofstream(config_.jwks_file) << "{";
    EXPECT_EQ(start(), 0U) << "nor does it come back";
}

TEST_F(AuthSetupTest, KeysThatSignAreReadAsSecretStoresMountThem) {
    if (::geteuid() != 0) {
        GTEST_SKIP() << "only root has files of root's";
    }
    write("k4");
    ASSERT_EQ(::chmod(config_.jwks_file.c_str(), 0440), 0);
    EXPECT_NE(setup_.read_again(), nullptr);
    write("k5");
    ASSERT_EQ(::chmod(config_.jwks_file.c_str(), 0644), 0);
    EXPECT_EQ(setup_.read_again(), nullptr);
}

}  // namespace
}  // namespace causeway::root
