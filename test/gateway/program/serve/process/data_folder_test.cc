#include "gateway/program/serve/process/data_folder.h"

#include <gtest/gtest.h>
#include <stdlib.h>

#include <filesystem>
#include <fstream>
#include <iterator>

#include "test/sim/disk/watched_syncs.h"

namespace causeway::root {
namespace {

namespace fs = std::filesystem;

class DataFolder : public ::testing::Test {
protected:
    DataFolder() {
        std::string name = ::testing::TempDir() + "/data-folder.XXXXXX";
        base = fs::canonical(::mkdtemp(name.data()));
        data = base / "data";
    }
    void TearDown() override { fs::remove_all(base); }

    static void make(const fs::path& file) {
        fs::create_directories(file.parent_path());
        std::ofstream(file) << "x";
        fs::permissions(file, static_cast<fs::perms>(0644));
        fs::permissions(file.parent_path(), static_cast<fs::perms>(0755));
    }
    static unsigned mode(const fs::path& path) {
        return static_cast<unsigned>(fs::status(path).permissions());
    }

    fs::path base;
    fs::path data;
};

TEST_F(DataFolder, ANewOneIsForItsOwnerAndSurvivesAPowerCut) {
    sim::WatchedSyncs& synced = sim::WatchedSyncs::instance();
    synced.forget();
    EXPECT_EQ(open_data_folder(data), "");
    EXPECT_EQ(mode(data), 0700U);
    EXPECT_TRUE(synced.has(base));
}

TEST_F(DataFolder, WhatAnEarlierVersionMadeIsClosedToOthers) {
    for (const char* file : {"identity", "wal/wal-00000001.log", "store/000009.sst", "audit/a"}) {
        make(data / file);
    }
    make(base / "elsewhere");
    fs::create_symlink(base / "elsewhere", data / "control");
    EXPECT_EQ(open_data_folder(data), "");
    for (const char* folder : {"", "wal", "store", "audit"}) {
        EXPECT_EQ(mode(data / folder), 0700U) << folder;
    }
    for (const char* file : {"identity", "wal/wal-00000001.log", "store/000009.sst", "audit/a"}) {
        EXPECT_EQ(mode(data / file), 0600U) << file;
    }
    EXPECT_EQ(mode(base / "elsewhere"), 0644U);
}

// `mosquitto_sub --cafile data/certs/ca.crt` of another user goes on.
TEST_F(DataFolder, OthersReachTheCaAndNothingElse) {
    make(data / "identity");
    make(data / "certs/ca.crt");
    fs::permissions(data, static_cast<fs::perms>(0755));
    EXPECT_EQ(open_data_folder(data), "");
    EXPECT_EQ(mode(data), 0711U);
    EXPECT_EQ(mode(data / "identity"), 0600U);
    EXPECT_EQ(mode(data / "certs"), 0755U);
    EXPECT_EQ(mode(data / "certs/ca.crt"), 0644U);
    fs::permissions(data, static_cast<fs::perms>(0700));
    EXPECT_EQ(open_data_folder(data), "");
    EXPECT_EQ(mode(data), 0700U) << "who closed it meant it";
}

// As with `--data-dir /etc`, at the second start, too.
TEST_F(DataFolder, WhatIsNotTheHubsKeepsItsRights) {
    make(data / "identity");
    make(data / "causeway.json");
    EXPECT_EQ(open_data_folder(data), "");
    EXPECT_EQ(mode(data), 0755U);
    EXPECT_EQ(mode(data / "identity"), 0600U);
    EXPECT_EQ(mode(data / "causeway.json"), 0644U);
}

TEST_F(DataFolder, OneForEverybodyStaysSo) {
    fs::create_directory(data);
    fs::permissions(data, static_cast<fs::perms>(01777));
    EXPECT_EQ(open_data_folder(data), "");
    EXPECT_EQ(mode(data), 01777U);
}

// The log is often kept on a disk of its own.
TEST_F(DataFolder, APartThatIsALinkIsClosedToo) {
    make(base / "fast/wal-00000001.log");
    fs::create_directory(data);
    fs::create_directory_symlink(base / "fast", data / "wal");
    EXPECT_EQ(open_data_folder(data), "");
    EXPECT_EQ(mode(base / "fast"), 0700U);
    EXPECT_EQ(mode(base / "fast/wal-00000001.log"), 0600U);
}

TEST_F(DataFolder, WhereItCannotBeMadeItSaysSo) {
    make(base / "file");
    const auto opened = open_data_folder(base / "file/data");
    ASSERT_FALSE(opened);
    EXPECT_NE(opened.error().message.find("file/data"), std::string::npos);
}

TEST_F(DataFolder, APrivateFileIsWholeAndForItsOwner) {
    make(data / "ports.json");
    ASSERT_TRUE(write_private(data / "ports.json", "{}\n"));
    std::ifstream in(data / "ports.json");
    EXPECT_EQ(std::string(std::istreambuf_iterator<char>(in), {}), "{}\n");
    EXPECT_EQ(mode(data / "ports.json"), 0600U);
    EXPECT_FALSE(fs::exists(data / "ports.json.new"));
    EXPECT_FALSE(write_private(data / "missing/ports.json", "{}"));
}

}  // namespace
}  // namespace causeway::root
