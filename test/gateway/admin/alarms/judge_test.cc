// Hysteresis, the bounds of the book, and its text.
#include "gateway/admin/alarms/judge.h"

#include <gtest/gtest.h>

#include "gateway/admin/alarms/conditions.h"
#include "gateway/admin/alarms/forms.h"

namespace causeway::alarms {
namespace {

Finding disk(Severity severity = Severity::kWarning, std::string cause = "full") {
    return {Kind::kDisk, "n2", "", severity, std::move(cause)};
}

class Judging : public testing::Test {
protected:
    // Effect: a round now, and then each second. Returns how many alarms are raised.
    std::size_t see(std::vector<Finding> findings, int seconds) {
        round.findings = std::move(findings);
        for (int i = 0; i <= seconds; ++i) {
            round.wall_ms = round.now += 1'000;
            book = judge.next(book, round);
        }
        return book.raised.size();
    }

    Judge judge{Options{}};
    Round round;
    Book book;
};

TEST_F(Judging, AChangeMustLastWithoutABreak) {
    EXPECT_EQ(see({disk()}, 29), 0U);
    EXPECT_EQ(see({disk(Severity::kNone)}, 100), 0U);
    EXPECT_EQ(see({disk()}, 29), 0U);
    EXPECT_EQ(see({disk()}, 0), 1U);
    const Book raised = book;
    see({}, 59);
    see({disk(Severity::kNone, "other figures")}, 100);
    see({}, 59);
    EXPECT_EQ(book, raised) << "nothing was to be written";
    EXPECT_EQ(see({}, 0), 0U);
    EXPECT_EQ(book.cleared.at(0).cleared_ms, round.wall_ms);
    const auto told = announcements_of(book);
    ASSERT_EQ(told.size(), 2U);
    EXPECT_EQ(told[0].body, announcements_of(raised).at(0).body);
    EXPECT_TRUE(told[1].cleared && told[1].sequence_number > told[0].sequence_number);
    EXPECT_EQ(told[1].topic, "$SYS/alarms/disk/n2");
}

TEST_F(Judging, TheAlarmOfDevicesStaysUntilANewLeaderHasCountedThem) {
    EXPECT_EQ(see({{Kind::kDeviceCertificates, "", "car", Severity::kWarning, "ends"}}, 30), 1U);
    round.devices_counted = false;
    EXPECT_EQ(see({}, 600), 1U);
    round.devices_counted = true;
    EXPECT_EQ(see({}, 60), 0U);
}

TEST_F(Judging, WhatIsGoneIsToldInThePast) {
    const auto listed = [this](const char* text) {
        return listing_of(book, "", judge.clearing()).find(text) != std::string::npos;
    };
    const Finding full = disk(Severity::kWarning, "The disk is full.");
    see({full}, 30);
    EXPECT_TRUE(listed("disk is full") && !listed("clearing"));
    see({}, 0);
    EXPECT_TRUE(listed("disk was full") && listed(R"("clearing":true)") && !listed("Enlarge"));
    round.silent = {"n2"};
    see({}, 0);
    EXPECT_TRUE(listed("disk is full") && !listed("clearing")) << "nobody knows";
    round.silent.clear();
    see({}, 10);
    see({full}, 0);
    EXPECT_TRUE(listed("disk is full") && !listed("clearing"));
    EXPECT_EQ(see({}, 60), 0U);
    EXPECT_TRUE(listed("disk was full") && !listed("clearing"));
}

TEST_F(Judging, AnotherSeverityIsAnnounced) {
    see({disk()}, 30);
    const Alarm first = book.raised.at("disk/n2");
    see({disk(), disk(Severity::kCritical)}, 29);
    EXPECT_EQ(book.raised.at("disk/n2"), first);
    see({disk(Severity::kCritical)}, 0);
    EXPECT_EQ(book.raised.at("disk/n2").severity, Severity::kCritical);
    EXPECT_GT(announcements_of(book).at(0).sequence_number, first.raised_number);
    see({disk()}, 60);
    EXPECT_EQ(book.raised.at("disk/n2").severity, Severity::kWarning);
    EXPECT_EQ(book.raised.at("disk/n2").raised_ms, first.raised_ms);
}

TEST_F(Judging, AnEnlargedDiskHasItsNewFiguresAtOnce) {
    see({disk(Severity::kCritical, "No room. Its size is 1600 MiB.")}, 30);
    const Alarm first = book.raised.at("disk/n2");
    see({disk(Severity::kWarning, "Some room. Its size is 1700 MiB.")}, 10);
    EXPECT_EQ(book.raised.at("disk/n2"), first) << "a drift is no enlargement";
    const Finding enlarged = disk(Severity::kWarning, "More room. Its size is 2048 MiB.");
    see({enlarged}, 0);
    EXPECT_EQ(book.raised.at("disk/n2").cause, enlarged.cause);
    EXPECT_EQ(book.raised.at("disk/n2").severity, Severity::kWarning);
    EXPECT_GT(announcements_of(book).at(0).sequence_number, first.raised_number);
}

TEST_F(Judging, AListOfSetsIsKeptTrueWithoutAnAnnouncement) {
    see({{Kind::kSetWeak, "", "", Severity::kWarning, "set 1"}}, 30);
    const std::uint64_t number = book.number;
    see({{Kind::kSetWeak, "", "", Severity::kWarning, "set 2"}}, 60);
    EXPECT_EQ(book.raised.at("set_weak").cause, "set 2");
    EXPECT_EQ(book.number, number);
}

TEST_F(Judging, WhatNobodyCanSeeStays) {
    see({disk(), {Kind::kQueueOld, "", "q", Severity::kWarning, "old"}}, 30);
    round.silent = {"n2"};
    round.all_sets = false;
    EXPECT_EQ(see({}, 200), 2U);
    round.all_sets = true;
    EXPECT_EQ(see({}, 200), 1U);
    round.silent.clear();  // it is back, or no member any more
    EXPECT_EQ(see({}, 60), 0U);
}

TEST_F(Judging, ANewLeaderRaisesAtOnceAndClearsNothingEarly) {
    see({disk()}, 30);
    round.findings = {{Kind::kNodeAway, "n3", "", Severity::kWarning, "away"}};
    judge.stand_by(round);
    round.now += 600'000;
    judge.stand_by(round);
    EXPECT_EQ(judge.next(book, round).raised.size(), 2U);
    EXPECT_EQ(judge.next(book, round).raised.size(), 2U) << "again, since it was not written";
}

TEST_F(Judging, ALossIsRaisedAtOnceAndAgainWhenItGrows) {
    Sight sight;
    const auto lose = [&](std::uint64_t set, Loss cause, std::uint64_t count, SetMs at) {
        sight.losses[set].add(cause, "it is", count, at, at);
        std::vector<Finding> found;
        find_losses(sight_of(text_of(sight)).value().losses, found);
        return found;
    };
    const auto first = lose(1, Loss::kInboxFull, 7, 1'000);
    ASSERT_EQ(see(first, 0), 1U);
    const std::uint64_t number = book.number;
    see(lose(2, Loss::kQueueFull, 2, 9'000), 60);
    EXPECT_GT(announcements_of(book).at(0).sequence_number, number);
    const Book both = book;
    round.all_sets = false;
    see(first, 200);
    see({}, 200);
    EXPECT_EQ(book, both) << "a set that is away still has its losses";
    round.all_sets = true;
    EXPECT_EQ(see({}, 0), 0U);
    EXPECT_EQ(past_cause_of(book.cleared.at(0)),
              "The hub lost 7 messages for the client 'it is', because the inbox was full. It lost "
              "2 more elsewhere. That was from 1970-01-01T00:00:01Z to 1970-01-01T00:00:09Z.");
    EXPECT_FALSE(sight_of(R"({"findings":[],"losses":[[1,200,"",1,1,1]]})"));
    EXPECT_FALSE(sight_of(R"({"findings":[],"losses":[[1,0]]})"));
}

TEST_F(Judging, ALossRightAfterAClearReplacesTheClearedOneAtOnce) {
    LossesBySet losses;
    const auto lose = [&](const char* whose, SetMs at) {
        losses[1].add(Loss::kInboxFull, whose, 1, at, at);
        std::vector<Finding> found;
        find_losses(losses, found);
        see(found, 0);
        return book.raised.begin()->second.cause == found.at(0).cause;
    };
    EXPECT_TRUE(lose("old That was 7Z", 1'000));
    const std::uint64_t number = book.number;
    EXPECT_FALSE(lose("old", 9'000)) << "a loss that goes on pages once a minute";
    losses.clear();
    EXPECT_TRUE(lose("old That was 7Z", 20'000));
    EXPECT_GT(book.number, number);
}

TEST_F(Judging, TheLargestBookFitsItsDocument) {
    round.now = 4'000'000'000'000;
    // These have neither a node nor a subject, so there is one of each.
    const std::set<Kind> single{Kind::kClocks,    Kind::kSetLeaderless, Kind::kSetStuck,
                                Kind::kSetWeak,   Kind::kSetLimit,      Kind::kGrowthStuck,
                                Kind::kCampusLag, Kind::kCampusSealed,  Kind::kLateMessages};
    // These have only a node, whose name has at most 64 bytes.
    const std::set<Kind> of_nodes{Kind::kDisk, Kind::kFsyncSlow, Kind::kRefusals, Kind::kNodeAway,
                                  Kind::kLag};
    const auto flood = [&](char letter) {
        round.findings.clear();
        for (std::size_t i = 0; i < 12 * kKinds; ++i) {
            // A name of a node and a long subject come together only for rules.
            const auto kind = static_cast<Kind>(i % kKinds);
            if (i >= kKinds && single.contains(kind)) {
                continue;
            }
            round.findings.push_back({kind, std::string(kind == Kind::kRuleSuspended ? 64 : 0, 'n'),
                                      std::string(kSubjectBytesMax - 3, letter) + std::to_string(i),
                                      Severity::kWarning, std::string(kCauseBytesMax, 'c')});
            if (Finding& made = round.findings.back(); of_nodes.contains(kind)) {
                made.node = std::exchange(made.subject, "").substr(kSubjectBytesMax - 64);
            }
        }
        for (std::size_t i = 0; i < kKinds; ++i) {  // A round clears only so many.
            round.wall_ms = round.now += 60'000;
            book = judge.next(book, round);
        }
    };
    flood('a');
    flood('b');
    EXPECT_EQ(book.raised.size(), kKinds + (kKinds - single.size()) * kOfOneKindMax);
    EXPECT_TRUE(book.raised.contains("queue_old/*"));
    EXPECT_EQ(book.cleared.size(), kClearedMax);
    EXPECT_LE(text_of(book).size(), control::kAlarmBookBytesMax / 4 * 3) << "room for more kinds";
    EXPECT_EQ(book_of(text_of(book)), book);
    while (book.raised.size() > 150) {
        book.raised.erase(book.raised.begin());
    }
    EXPECT_GT(text_of(book).size(), control::kDocumentBytesMax);
}

TEST(Forms, TheBookOfAnOlderReleaseIsRead) {
    const std::string text = R"({"cleared":[["lag","n1","",1,"behind",1,2,3,4]],"number":6,)"
                             R"("raised":[["queue_full","","q",2,"full",5,6,0,0]]})";
    const Book book = book_of(text);
    EXPECT_EQ(book.raised.at("queue_full/q").severity, Severity::kCritical);
    EXPECT_EQ(book.cleared.at(0),
              (Alarm{{Kind::kLag, "n1", "", Severity::kWarning, "behind"}, 1, 2, 3, 4}));
}

TEST(Forms, RaisedRowsLeaveOutWhatTheReaderCanTell) {
    const std::string text = R"({"cleared":[],"number":8,"raised":[["queue_full","","*",1,"",7,8],)"
                             R"(["","","q",2,"full",5,6]]})";
    const Book book = book_of(text);
    EXPECT_EQ(text_of(book), text);
    EXPECT_EQ(book.raised.at("queue_full/*").cause,
              "There are more alarms of this kind than can be listed.");
}

TEST(Forms, WhatCannotBeReadIsLeftOut) {
    for (const char* text : {"", "[]", "{}", R"({"number":"x","raised":7,"cleared":[[],{},[1]]})",
                             R"({"raised":[["later","","",1,"",0,0,0,0]]})",
                             R"({"raised":[["lag","","",0,"",0,0,0,0]]})"}) {
        EXPECT_EQ(book_of(text), Book{}) << text;
        EXPECT_FALSE(sight_of(text)) << text;
    }
    const Sight sight{{disk(Severity::kNone)}, {1, 3}};
    EXPECT_EQ(sight_of(text_of(sight)).value().findings, sight.findings);
    EXPECT_EQ(sight_of(text_of(sight)).value().sets, sight.sets);
}

}  // namespace
}  // namespace causeway::alarms
