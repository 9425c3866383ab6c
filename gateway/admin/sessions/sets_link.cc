#include "gateway/admin/sessions/sets_link.h"

#include <string>
#include <utility>

#include "cluster/node/node.h"
#include "gateway/admin/sessions/page.h"

namespace causeway::sessions {

struct SetsLink::Paging {
    Page page;
    std::vector<GroupId> sets;  // that have answered so far
    Read take;
    Reading reading{};
};

Submitter& SetsLink::link() {
    if (!submitter_) {
        submitter_ = node_.link(loop_, *this);
        hook_ = loop_.at_turn_end([this] { submitter_->flush(); });
    }
    return *submitter_;
}

void SetsLink::read(const std::map<GroupId, steer::Query>& queries, Read take) {
    struct Asking {
        std::size_t left;
        Read take;
        Reading reading{};

        void one_less() {
            if (--left == 0) {
                take(reading);
            }
        }
    };
    const auto all = std::make_shared<Asking>(Asking{queries.size() + 1, std::move(take)});
    for (const auto& asked : queries) {
        const auto note = [all, set = asked.first](const RecordsFound* found) {
            steer::View view;
            if (found != nullptr && found->records.empty()) {
                all->reading.below_level = true;
            } else if (found != nullptr && decode(found->records.front().value, view)) {
                all->reading.views.push_back(std::move(view));
            } else {
                all->reading.missing.push_back(set);
            }
            all->one_less();
        };
        link().records()->read(asked.first, {steer::record_key_of(asked.second), false, {}, 1},
                               note);
    }
    all->one_less();
}

void SetsLink::read_page(const steer::Query& query, const Read& take) {
    go_on(std::make_shared<Paging>(Paging{Page(query), link().sets(), take}));
}

void SetsLink::go_on(const std::shared_ptr<Paging>& paging) {
    const auto query = paging->page.next_round(paging->sets.size());
    if (!query || paging->reading.below_level) {
        paging->reading.views.push_back(paging->page.take());
        paging->take(paging->reading);
        return;
    }
    std::map<GroupId, steer::Query> queries;
    for (const GroupId set : paging->sets) {
        queries.emplace(set, *query);
    }
    read(queries, [this, paging](Reading& round) {
        for (const GroupId set : round.missing) {
            std::erase(paging->sets, set);
            paging->reading.missing.push_back(set);
        }
        paging->reading.below_level = round.below_level;
        paging->page.add(std::move(round.views));
        go_on(paging);
    });
}

void SetsLink::perform(GroupId set, const steer::Command& command, Done done) {
    if (!link().available(set) || !link().has_room(set)) {
        done({std::nullopt, std::nullopt, false});
        return;
    }
    std::string bytes;
    encode(CommandHeader{}, command, bytes);
    waiting_.emplace(next_, std::move(done));
    link().submit_to(set, bytes, CommandTag{1, 1, next_++});
}

void SetsLink::on_result(const CommandTag& tag, ResultCode code, std::string_view detail) {
    if (auto waiting = waiting_.extract(tag.token)) {
        steer::Answer answer;
        waiting.mapped()({code, decode(detail, answer) ? std::optional(answer) : std::nullopt});
    }
}

void SetsLink::on_result_lost(const CommandTag& tag, bool sent) {
    if (auto waiting = waiting_.extract(tag.token)) {
        waiting.mapped()({std::nullopt, std::nullopt, sent});
    }
}

}  // namespace causeway::sessions
