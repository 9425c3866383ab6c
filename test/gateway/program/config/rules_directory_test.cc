// Folders of rule files as Kubernetes, file managers and people leave them.
#include "gateway/program/config/rules_directory.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

#include "test/gateway/program/folder.h"

namespace causeway::root {
namespace {

namespace fs = std::filesystem;
using testing::ElementsAre;
using testing::HasSubstr;

class RulesDirectory : public testing::Test {
protected:
    RulesDirectory() {
        std::string name = testing::TempDir() + "/rules.XXXXXX";
        folder_ = ::mkdtemp(name.data());
    }
    void TearDown() override { fs::remove_all(folder_); }

    void write(const std::string& name, const std::string& text) const {
        fs::create_directories((folder_ / name).parent_path());
        std::ofstream(folder_ / name, std::ios::binary) << text;
    }
    void link(const std::string& name, const std::string& target) const {
        fs::create_directories((folder_ / name).parent_path());
        fs::create_symlink(target, folder_ / name);
    }
    // "NAME=TEXT" of each file; or the error.
    [[nodiscard]] std::vector<std::string> read() const {
        const auto sources = read_rules(folder_.string());
        if (!sources) {
            return {sources.error().message};
        }
        std::vector<std::string> all;
        for (const rules::SourceFile& source : *sources) {
            all.push_back(fs::path(source.path).lexically_relative(folder_).string() + "=" +
                          source.text);
        }
        return all;
    }
    [[nodiscard]] std::uint64_t mark() const { return fingerprint(folder_.string()); }

    fs::path folder_;
};

// As the kubelet mounts one, and as it changes it: a new folder, and ..data renamed over.
TEST_F(RulesDirectory, AConfigMapIsReadOnceAndItsChangeIsSeen) {
    write("..2026_01_01/hot.json", "1");
    link("..data", "..2026_01_01");
    link("hot.json", "..data/hot.json");
    EXPECT_THAT(read(), ElementsAre("hot.json=1"));
    const std::uint64_t before = mark();
    EXPECT_EQ(mark(), before);

    write("..2026_01_02/hot.json", "2");
    fs::last_write_time(folder_ / "..2026_01_02/hot.json",
                        fs::last_write_time(folder_ / "..2026_01_01/hot.json"));
    link("..data_tmp", "..2026_01_02");
    fs::rename(folder_ / "..data_tmp", folder_ / "..data");
    EXPECT_THAT(read(), ElementsAre("hot.json=2"));
    EXPECT_NE(mark(), before) << "the same name, size and date";
}

TEST_F(RulesDirectory, NamesWithADotInFrontAreNotThere) {
    write("hot.json", "1");
    const std::uint64_t before = mark();
    write("._hot.json", std::string("\0\5\26\7", 4));
    write(".ipynb_checkpoints/hot-checkpoint.json", "1");
    link(".#hot.json", "someone@somewhere.1234");
    EXPECT_THAT(read(), ElementsAre("hot.json=1"));
    EXPECT_EQ(mark(), before);
}

TEST_F(RulesDirectory, LinksAreFollowedOnce) {
    write("kept/a.json", "a");
    write("rules/b.json", "b");
    link("rules/linked", "../kept");
    link("rules/around", ".");
    link("rules/again.json", "b.json");
    folder_ /= "rules";
    EXPECT_THAT(read(), ElementsAre("b.json=b", "linked/a.json=a"));
    const std::uint64_t before = mark();
    write("../kept/a.json", "changed");
    EXPECT_NE(mark(), before);
    folder_ = folder_.parent_path();
}

TEST_F(RulesDirectory, ALinkThatLeadsNowhereIsNamed) {
    write("a.json", "a");
    link("notes", "nowhere");
    EXPECT_THAT(read(), ElementsAre("a.json=a"));
    link("b.json", "nowhere");
    EXPECT_THAT(read(), ElementsAre(HasSubstr("b.json: No such file")));
}

// Such a folder was good before links to folders were followed.
TEST_F(RulesDirectory, WhatCannotBeReachedAndHasNoNameOfARuleFileIsPassedOver) {
    fs::permissions(folder_, static_cast<fs::perms>(0755));  // for AsNobody
    folder_ /= "rules";
    write("a.json", "a");
    write("notes/README", "x");
    write("../closed/c.json", "c");
    link("site", "../closed");
    fs::permissions(folder_ / "notes", static_cast<fs::perms>(0644));
    fs::permissions(folder_ / "../closed", static_cast<fs::perms>(0));
    {
        const AsNobody nobody;
        EXPECT_THAT(read(), ElementsAre("a.json=a"));
        EXPECT_THAT(links_away(folder_.string()), ElementsAre((folder_ / "site").string()));
    }
    fs::permissions(folder_ / "notes", static_cast<fs::perms>(0755));
    fs::permissions(folder_ / "../closed", static_cast<fs::perms>(0755));
    folder_ = folder_.parent_path();
}

TEST_F(RulesDirectory, AFileOfAnotherEncodingIsReadOrNamed) {
    write("a.json", "\xEF\xBB\xBF[]\r\n");
    write("b.json", std::string("\xFF\xFE[\0]\0", 6));
    EXPECT_THAT(read(), ElementsAre("a.json=[]\r\n", "b.json=[]"));
    write("b.json", std::string("[\0]\0", 4));
    EXPECT_THAT(read(), ElementsAre(HasSubstr("b.json: it is UTF-16")));
}

}  // namespace
}  // namespace causeway::root
