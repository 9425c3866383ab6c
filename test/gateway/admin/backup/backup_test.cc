// The archive against every flipped bit and every end, and the judgements about cuts and chains.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "cluster/backup/backup_taker.h"
#include "gateway/admin/backup/certificates.h"
#include "gateway/admin/backup/folder.h"

namespace causeway::backup {
namespace {

using ::testing::HasSubstr;

template <typename T>
std::string fault_of(const Result<T>& result) {
    return result ? "" : result.error().message;
}

// Set 1 has made 9 items for set 2 and deleted 4; set 2 has applied 6.
Head two_sets(char id = 'a') {
    Head head;
    head.cut.id = std::string(16, id);
    for (std::uint64_t number = 0; number <= 2; ++number) {
        head.cut.sets.push_back({number, 1, 5, {1, 2, 3}, 10, 0, {}});
    }
    head.cut.sets[1].content.peer_channels = {{2, 9, 4, 0}};
    head.cut.sets[2].content.peer_channels = {{1, 0, 0, 6}};
    head.cut.files = {{1, "nodes/n1/rules/a.json"}};
    return head;
}

std::string archive_of(const Head& head) {
    std::string bytes;
    ArchiveWriter writer([&bytes](std::string_view more) {
        bytes += more;
        return Result<>();
    });
    EXPECT_TRUE(writer.begin(head));
    for (const std::string& part : parts_of(head)) {
        EXPECT_TRUE(writer.add(part, "ab", false) && writer.add(part, "c", true));
    }
    EXPECT_TRUE(writer.end());
    return bytes;
}

Result<Manifest> read_back(std::string_view rest) {
    auto reader = ArchiveReader::open("it", [&rest](std::size_t size) -> Result<std::string> {
        std::string bytes(rest.substr(0, size));
        rest.remove_prefix(bytes.size());
        return bytes;
    });
    return reader.and_then([](ArchiveReader& opened) {
        return opened.read_all([](const std::string&, std::string_view piece, bool last) {
            EXPECT_EQ(piece, last ? "c" : "ab") << "nothing damaged is handed on";
            return Result<>();
        });
    });
}

TEST(Archive, HasTheSha256OfEachPart) {
    const auto manifest = read_back(archive_of(two_sets()));
    ASSERT_EQ(fault_of(manifest), "");
    const std::string abc = "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad";
    EXPECT_TRUE(*manifest == Manifest({{"nodes/n1/rules/a.json", 3, abc},
                                       {"control", 3, abc},
                                       {"sets/1/state", 3, abc},
                                       {"sets/2/state", 3, abc}}));
}

TEST(Archive, EveryFlippedBitIsDamage) {
    const std::string whole = archive_of(two_sets());
    for (std::size_t bit = 0; bit < whole.size() * 8; ++bit) {
        std::string bytes = whole;
        bytes[bit / 8] = static_cast<char>(bytes[bit / 8] ^ (1 << bit % 8));
        ASSERT_THAT(fault_of(read_back(bytes)), HasSubstr("damaged")) << bit;
    }
}

TEST(Archive, EveryEarlyEndIsFound) {
    const std::string whole = archive_of(two_sets());
    for (std::size_t size = 0; size < whole.size(); ++size) {
        ASSERT_THAT(fault_of(read_back(whole.substr(0, size))),
                    HasSubstr("cut short behind byte " + std::to_string(size)));
    }
    EXPECT_THAT(fault_of(read_back(whole + whole)), HasSubstr("one backup at a time"));
}

TEST(Archive, TakesNoFramesOfAnotherBackup) {
    const std::string one = archive_of(two_sets('a'));
    const std::size_t frame_end = one.find("abL") + 2;
    EXPECT_THAT(
        fault_of(read_back(one.substr(0, frame_end) + archive_of(two_sets('b')).substr(frame_end))),
        HasSubstr("damaged"));
}

TEST(Head, NamesNoFileOutsideItsFolder) {
    for (const char* name : {"nodes/../../x", "/etc/x", "nodes/n1/audit//x", "nodes/", "control"}) {
        Head head = two_sets();
        head.cut.files[0].name = name;
        EXPECT_THAT(fault_of(parse_head(json_of(head))), HasSubstr("malformed")) << name;
    }
}

TEST(Head, OfALaterFormatNamesItsProgram) {
    EXPECT_THAT(fault_of(parse_head(R"({"format": 2, "program": "9.1", "cut": "otherwise"})")),
                HasSubstr("use causeway 9.1 or later"));
}

TEST(Cut, ComesBackFromItsBytes) {
    node::BackupCut read;
    ASSERT_TRUE(decode(encode(two_sets().cut), read));
    EXPECT_EQ(json_of(read), json_of(two_sets().cut));
}

TEST(Cut, StreamsHaveNeitherAGapNorNumbersOfTheFuture) {
    auto sets = two_sets().cut.sets;
    for (std::uint64_t accepted = 0; accepted < 12; ++accepted) {
        sets[2].content.peer_channels[0].items_received = accepted;
        EXPECT_EQ(node::check_cut_consistency(sets).has_value(), accepted >= 4 && accepted <= 9)
            << accepted;
    }
    sets[2].content.peer_channels.clear();
    EXPECT_FALSE(node::check_cut_consistency(sets));
}

TEST(Cut, HasAllSetsOfOneLayoutWhoseIdsMayHaveGaps) {
    Head grown = two_sets();
    auto& sets = grown.cut.sets;
    sets[1].set_count = 3;
    sets[2].set_count = 2;
    EXPECT_FALSE(
        node::check_cut_consistency(sets));  // The parent has divided, and its child is missing.
    sets.push_back({7, 1, 5, {1}, 10, 0, {}, 3});
    EXPECT_FALSE(node::check_cut_consistency(sets));  // The other set has not heard of it.
    sets[2].set_count = 3;
    EXPECT_TRUE(node::check_cut_consistency(sets));
    sets[1].incremental_base_index = 10;
    EXPECT_TRUE(follows(grown, two_sets()));
    sets[3].incremental_base_index = 10;
    EXPECT_FALSE(follows(grown, two_sets()));
}

TEST(Cut, ALeaderCountsWhileAMajorityKnowsNoLaterTerm) {
    const auto counts = [](const std::map<std::uint64_t, std::uint64_t>& terms) {
        node::Reports reports;
        for (const auto& [id, term] : terms) {
            node::GroupReport& group = reports[NodeId(id)].groups.emplace_back();
            group.group = GroupId(1);
            group.term = Term(term);
        }
        return node::kept_leadership(two_sets().cut.sets[1], reports);
    };
    EXPECT_TRUE(counts({{1, 5}, {2, 4}, {3, 6}}));
    EXPECT_FALSE(counts({{1, 5}}));
    EXPECT_FALSE(counts({{1, 5}, {2, 6}, {3, 6}}));
    EXPECT_FALSE(counts({{1, 5}, {4, 5}})) << "node 4 has no vote";
}

TEST(Chain, NeedsEachLogToBeginWhereTheOneBeforeEnds) {
    std::vector<Stored> all(2);
    all[0].head = two_sets('a');
    all[1].head = two_sets('b');
    all[1].head.base = all[0].head.cut.id;
    all[1].head.cut.sets[1].incremental_base_index = 10;
    EXPECT_EQ(chain_to(all[1], all).value().size(), 2U);
    all[1].head.cut.sets[1].incremental_base_index = 9;
    EXPECT_THAT(fault_of(chain_to(all[1], all)), HasSubstr("missing"));
    all[0].head.base = all[0].head.cut.id;
    EXPECT_FALSE(chain_to(all[0], all)) << "a circle";
}

TEST(Certificates, AreNotTakenWhenChanged) {
    const Texts files{{"ca.key", "very secret"}, {"nodes/empty", ""}};
    std::string sealed = seal(files, "word").value();
    EXPECT_EQ(unseal(sealed, "word").value(), files);
    sealed[sealed.size() - 3] ^= 1;
    EXPECT_FALSE(unseal(sealed, "word"));
    EXPECT_FALSE(unseal("short", "word"));
}

}  // namespace
}  // namespace causeway::backup
