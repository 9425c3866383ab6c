// Pages over several sets, and the handles in their cursors.
#include "gateway/admin/sessions/page.h"

#include <gtest/gtest.h>

#include <set>
#include <string>
#include <vector>

#include "gateway/admin/sessions/handles.h"

namespace causeway::sessions {
namespace {

struct PagedSets {
    std::vector<std::set<std::string>> sets{16};
    std::size_t rows_read = 0;

    session_admin::View page(const session_admin::Query& wanted) {
        Page merged(wanted);
        while (const auto query = merged.next_round(sets.size())) {
            std::vector<session_admin::View> parts;
            for (const auto& ids : sets) {
                session_admin::View& part = parts.emplace_back();
                auto at = ids.upper_bound(query->after);
                for (; at != ids.end() && part.sessions.size() < query->max; ++at) {
                    part.sessions.push_back({*at});
                    ++rows_read;
                }
                part.stopped_at = at == ids.end() ? "" : part.sessions.back().client_id;
            }
            merged.add(std::move(parts));
        }
        return merged.take();
    }
};

TEST(Pages, AreFullAndMissNothingHoweverTheIdsAreSpread) {
    for (const std::size_t run : {1, 7, 45, 1000}) {
        PagedSets all;
        for (std::size_t i = 0; i < 1000; ++i) {
            all.sets[i / run % 16].insert(std::to_string(1000 + i));
        }
        session_admin::Query query;
        std::size_t next = 1000;
        do {
            const session_admin::View view = all.page(query);
            ASSERT_EQ(view.sessions.size(), 100U) << run;
            for (const session_admin::SessionView& one : view.sessions) {
                ASSERT_EQ(one.client_id, std::to_string(next++)) << run;
            }
            query.after = view.stopped_at;
        } while (!query.after.empty());
        EXPECT_EQ(next, 2000U);
    }
}

TEST(Pages, ReadFewMoreRowsThanTheyShow) {
    PagedSets all;
    for (std::size_t i = 0; i < 5000; ++i) {
        all.sets[i % 16].insert(std::to_string(1000 + i));
    }
    EXPECT_EQ(all.page({}).sessions.size(), 100U);
    EXPECT_LE(all.rows_read, 400U);
}

TEST(ShortHandles, NeverStandForAnotherText) {
    Handles handles;
    const std::string large(300, 'x');
    for (const std::string& text : std::vector<std::string>{"a/b", ".", "..", "@..", "%41", "a+b c",
                                                            large, handle_of(large)}) {
        EXPECT_EQ(handles.text_of(handles.show(text)), text);
    }
}

TEST(ShortHandles, OfLongTextsAreForgottenOldestFirst) {
    Handles handles(2000);
    const std::string first = handles.show(std::string(1000, 'a'));
    const std::string second = handles.show(std::string(1000, 'b'));
    handles.show(std::string(1000, 'c'));
    EXPECT_FALSE(handles.text_of(first));
    EXPECT_TRUE(handles.text_of(second));
}

}  // namespace
}  // namespace causeway::sessions
