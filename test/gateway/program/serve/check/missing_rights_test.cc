// A start that only somebody else's rights would help says so.
#include "gateway/program/serve/check/missing_rights.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "test/gateway/program/folder.h"

namespace causeway::root {
namespace {

using testing::HasSubstr;
using testing::StartsWith;

class MissingRights : public testing::Test {
protected:
    MissingRights() {
        config_.node.data_dir = folder_ / "data";
        config_.api.bind.port = 0;
        close("identity", 0600);
        if (::geteuid() == 0) {
            for (const char* path : {"data/identity", "data"}) {
                EXPECT_EQ(::chown((folder_ / path).c_str(), 65'534, 65'534), 0);
            }
        }
    }
    void close(const std::string& name, int mode) const {
        std::filesystem::permissions(folder_.write("data/" + name, "x"),
                                     static_cast<std::filesystem::perms>(mode));
    }
    [[nodiscard]] std::string found() const {
        const AsNobody nobody;
        return missing_rights(config_);
    }

    TestFolder folder_;
    Config config_;
};

TEST_F(MissingRights, AreNoneWhereAStartMayHaveAll) {
    EXPECT_EQ(found(), "");
    config_.node.data_dir = folder_ / "data/new/one";
    EXPECT_EQ(found(), "");
}

TEST_F(MissingRights, AreThoseOnDataOfAnotherUser) {
    close("wal/wal-00000001.log", 0);
    std::filesystem::permissions(folder_ / "data/wal", static_cast<std::filesystem::perms>(0777));
    EXPECT_THAT(found(), StartsWith((folder_ / "data/wal/wal-00000001.log") + " cannot be used: "));
    if (::geteuid() == 0) {
        EXPECT_THAT(found(), HasSubstr("chown -R 65534 " + (folder_ / "data")));
    }
    std::filesystem::permissions(folder_ / "data", static_cast<std::filesystem::perms>(0));
    EXPECT_THAT(found(), StartsWith((folder_ / "data") + " cannot be used: "));
    std::filesystem::permissions(folder_ / "data", static_cast<std::filesystem::perms>(0700));
}

TEST_F(MissingRights, AreThoseToMakeTheFolder) {
    config_.node.data_dir = folder_ / "closed/data";
    std::filesystem::create_directory(folder_ / "closed");
    std::filesystem::permissions(folder_ / "closed", static_cast<std::filesystem::perms>(0555));
    EXPECT_THAT(found(), HasSubstr("install -d -m 700 -o "));
}

}  // namespace
}  // namespace causeway::root
