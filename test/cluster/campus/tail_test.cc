#include "cluster/campus/tail.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "core/base/flat_writer.h"

namespace causeway::campus {
namespace {

// Each publish has its number as its topic.
std::string entry_of(StreamId stream, const std::vector<std::uint64_t>& numbers) {
    std::string entry;
    begin_entry(1, entry);
    for (const std::uint64_t number : numbers) {
        const std::string topic = std::to_string(number);
        Publish publish;
        publish.topic = topic;
        std::string command;
        encode(CommandHeader{CommandKind::kPublish, stream, number}, publish, command);
        append_frame(command, entry);
    }
    return entry;
}

std::string exported(const TailPage& page) {
    std::string topics;
    for_each_applied_command(page,
                             [&](const AppliedTailCommand& one) { topics += one.publish.topic; });
    return topics;
}

TEST(CampusTail, RefusalsRepeatsAndTheLeadersOwnCommandsAreLeftOut) {
    TailPage page;
    page.entries = {{Index(1), entry_of(7, {1, 2, 3, 3})}, {Index(2), entry_of(0, {4})}};
    for (const state::UnappliedCommand& one : {state::UnappliedCommand{7, 2}, {7, 3}, {8, 1}}) {
        flat::write(one, page.entries.front().encoded_unapplied_commands);
    }
    EXPECT_EQ(exported(page), "13");
}

TEST(CampusTail, WhatWasLoggedUnderASealIsLeftOut) {
    std::vector<raft::Entry> entries(5);
    for (std::uint64_t index = 1; index <= entries.size(); ++index) {
        entries[index - 1].index = Index(index);
        entries[index - 1].payload = SharedBytes::take(entry_of(7, {index}));
    }
    CampusStatus status;
    status.sealed_last = Index(1);
    status.base = Index(4);
    for (const Index end : {Index(5), Index(6)}) {
        TailPage page;
        fill_tail_page(status, entries, end, page);
        EXPECT_EQ(exported(page), "145");
        EXPECT_EQ(page.next_page_after_index, end == Index(5) ? Index{} : Index(5));
    }
}

}  // namespace
}  // namespace causeway::campus
