#include "gateway/admin/sessions/sets_link.h"

#include <string>
#include <utility>

#include "cluster/node/node.h"
#include "gateway/admin/sessions/page.h"

namespace causeway::sessions {

struct SetsLink::Paging {
    Page page;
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

void SetsLink::read(const steer::Query& query, const Read& take) {
    std::map<GroupId, steer::Query> queries;
    if (query.kind != steer::Query::Kind::kNamed) {
        queries.emplace(home(query.text), query);
    } else {
        for (const std::string& name : query.names) {
            steer::Query& part = queries[home(name)];
            part.kind = query.kind;
            part.names.push_back(name);
        }
    }
    ask(queries, take, [this, query, take] { read(query, take); });
}

void SetsLink::ask(const std::map<GroupId, steer::Query>& queries, Read take,
                   std::function<void()> again) {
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
    Read end = [this, sets = link().sets().size(), tell = std::move(take), anew = std::move(again)](
                   Reading& reading) { sets == link().sets().size() ? tell(reading) : anew(); };
    const auto all = std::make_shared<Asking>(Asking{queries.size() + 1, std::move(end)});
    for (const auto& asked : queries) {
        const auto note = [all, set = asked.first](const RecordsFound* found) {
            steer::View view;
            if (found != nullptr && found->records.empty()) {
                all->reading.below_level = true;
            } else if (found != nullptr && decode(found->records.front().value, view)) {
                all->reading.views.push_back(std::move(view));
                all->reading.answered.push_back(set);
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

void SetsLink::read_all(const steer::Query& query, const Read& take) {
    std::map<GroupId, steer::Query> queries;
    for (const GroupId set : link().sets()) {
        queries.emplace(set, query);
    }
    ask(queries, take, [this, query, take] { read_all(query, take); });
}

void SetsLink::read_page(const steer::Query& query, const Read& take) {
    go_on(std::make_shared<Paging>(Paging{Page(query), take}));
}

void SetsLink::go_on(const std::shared_ptr<Paging>& paging) {
    std::vector<GroupId> sets = link().sets();
    for (const GroupId set : paging->reading.missing) {
        std::erase(sets, set);
    }
    const auto query = paging->page.next_round(sets.size());
    if (!query || paging->reading.below_level) {
        paging->reading.views.push_back(paging->page.take());
        paging->take(paging->reading);
        return;
    }
    std::map<GroupId, steer::Query> queries;
    for (const GroupId set : sets) {
        queries.emplace(set, *query);
    }
    const auto add = [this, paging](Reading& round) {
        for (const GroupId set : round.missing) {
            paging->reading.missing.push_back(set);
        }
        paging->reading.below_level = round.below_level;
        paging->page.add(std::move(round.views));
        go_on(paging);
    };
    ask(queries, add, [this, paging] { go_on(paging); });
}

void SetsLink::perform(std::string_view key, const steer::Command& command, Done done) {
    submit(home(key), slot_of(key), command, std::move(done));
}

void SetsLink::perform(GroupId set, const steer::Command& command, Done done) {
    submit(set, std::nullopt, command, std::move(done));
}

void SetsLink::submit(GroupId set, std::optional<Slot> slot, const steer::Command& command,
                      Done done) {
    if (!link().available(set) || !link().has_room(set)) {
        done({std::nullopt, std::nullopt, false});
        return;
    }
    std::string bytes;
    encode(CommandHeader{}, command, bytes);
    waiting_.emplace(next_, std::move(done));
    const CommandTag tag{1, 1, next_++};
    if (slot) {
        link().submit_for(set, *slot, bytes, tag);
    } else {
        link().submit_to(set, bytes, tag);
    }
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
