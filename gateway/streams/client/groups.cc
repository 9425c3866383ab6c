#include "gateway/streams/client/groups.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace causeway::partitions {
namespace {

// Asking again also keeps a waiting member alive, so this is well below group::kSessionMsMin.
constexpr MonoMs kAskGroupAgainMs = 1'000;
constexpr MonoMs kRetryGroupMs = 100;

// Whether the answer to a second try is true even if the first was performed.
bool is_repeatable(const group::Command& command) {
    if (const auto* join = std::get_if<group::Join>(&command.what)) {
        return join->id_required || !join->who.member.empty();
    }
    return !std::holds_alternative<group::Commit>(command.what) &&
           !std::holds_alternative<group::Leave>(command.what) &&
           !std::holds_alternative<group::Erase>(command.what);
}

bool may_be_pending(const group::Command& command) {
    return std::holds_alternative<group::Join>(command.what) ||
           std::holds_alternative<group::AwaitJoin>(command.what) ||
           std::holds_alternative<group::Sync>(command.what);
}

}  // namespace

std::uint64_t Groups::call(group::Command command, Done done, MonoMs patience_ms) {
    const std::uint64_t id = ++last_;
    const group::Refusal refusal = group::refusal_of(command);
    Request& request = requests_[id];
    request = {std::move(command), std::move(done), patience_ms, calls_.sets.now()};
    if (refusal == group::Refusal::kNone) {
        ask(id);
    } else {
        request.alarm =
            calls_.sets.after(0, [this, id, refusal] { finish(id, Fault::kNone, {refusal}); });
    }
    return id;
}

void Groups::cancel(std::uint64_t call) {
    if (const auto over = requests_.extract(call)) {
        calls_.sets.cancel(over.mapped().alarm);
        news_.cancel(over.mapped().wait);
    }
}

void Groups::ask(std::uint64_t id) {
    Request& request = requests_.at(id);
    calls_.sets.cancel(request.alarm);
    if (request.wait == 0 && may_be_pending(request.command)) {
        request.wait = news_.await({group::news_of(request.command.group)}, [this, id] {
            if (const auto found = requests_.find(id); found != requests_.end()) {
                found->second.wait = 0;
                if (!found->second.under_way) {
                    ask(id);
                }
            }
        });
    }
    request.under_way = true;
    std::string command;
    group::encode(CommandHeader{}, request.command, command);
    // It does not wait for room, or busy producers would make members miss their heartbeats.
    calls_.call_encoded(
        slot_of(request.command.group), std::move(command), false,
        [this, id](Fault fault, std::string_view bytes) { take(id, fault, bytes); });
}

void Groups::take(std::uint64_t id, Fault fault, std::string_view bytes) {
    const auto found = requests_.find(id);
    if (found == requests_.end()) {
        return;
    }
    Request& request = found->second;
    request.under_way = false;
    group::Answer answer;
    if (fault == Fault::kNone && !group::decode(bytes, answer)) {
        finish(id, Fault::kUnknown, {});
        return;
    }
    // No disk refuses these commands: their entry had too much to answer.
    fault = fault == Fault::kDiskFull ? Fault::kUnavailable : fault;
    const bool may_retry = fault == Fault::kUnavailable ||
                           (fault == Fault::kUnknown && is_repeatable(request.command));
    if (may_retry && calls_.sets.now() < request.answered_at + request.patience_ms) {
        request.alarm = calls_.sets.after(kRetryGroupMs, [this, id] { ask(id); });
        return;
    }
    if (!answer.pending) {
        finish(id, fault, answer);
        return;
    }
    if (const auto* join = std::get_if<group::Join>(&request.command.what)) {
        request.command.what = group::AwaitJoin{{answer.member, join->who.instance}};
        request.command.holder.clear();
    } else if (auto* sync = std::get_if<group::Sync>(&request.command.what)) {
        sync->shares.clear();  // only followers wait, and theirs mean nothing
    }
    request.answered_at = calls_.sets.now();
    request.alarm =
        calls_.sets.after(request.wait == 0 ? 0 : kAskGroupAgainMs, [this, id] { ask(id); });
}

void Groups::finish(std::uint64_t id, Fault fault, const group::Answer& answer) {
    Done done = std::move(requests_.at(id).done);
    cancel(id);
    done(fault, answer);
}

void Groups::describe(std::string_view name, bool with_positions, Described described) {
    // No group has a longer name, and so a query stays small.
    const std::string bounded(name.substr(0, group::kIdBytesMax + 1));
    calls_.sets.read_view<group::Page>(
        slot_of(name), group::record_key_of({bounded, false, true, with_positions}),
        [told = std::move(described)](const Called<group::Page>& page) mutable {
            if (!page || page->groups.empty()) {
                told(page ? Fault::kNotFound : fault_of(page.error()), {});
            } else {
                told(Fault::kNone, page->groups.front());
            }
        });
}

void Groups::list(bool with_positions, Listed listed) {
    const auto ask = [this, with_positions](GroupId set, SetClient::Tell<GroupList> tell) {
        list_from(set, {{}, true, false, with_positions}, {}, std::move(tell));
    };
    calls_.sets.ask_all<GroupList>(ask, [told = std::move(listed)](Gathered<GroupList> of) mutable {
        GroupList all;
        for (GroupList& part : of.parts) {
            std::ranges::move(part.groups, std::back_inserter(all.groups));
            std::ranges::copy(part.missing, std::back_inserter(all.missing));
        }
        std::ranges::sort(all.groups, {}, &group::Description::name);
        told(std::move(all));
    });
}

void Groups::list_from(GroupId set, group::Query query, GroupList found,
                       SetClient::Tell<GroupList> tell) {
    const std::string key = group::record_key_of(query);
    calls_.sets.read_view<group::Page>(
        set, key,
        [this, set, next = std::move(query), all = std::move(found),
         told = std::move(tell)](Called<group::Page> page) mutable {
            if (page) {
                std::ranges::move(page->groups, std::back_inserter(all.groups));
            } else {
                all.missing.push_back(set);
            }
            if (!page || page->next.empty()) {
                told(std::move(all));
                return;
            }
            next.name = page->next;
            list_from(set, std::move(next), std::move(all), std::move(told));
        });
}

}  // namespace causeway::partitions
