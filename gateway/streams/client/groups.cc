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

struct Groups::Listing {
    bool with_positions = false;
    std::size_t sets = 0;
    std::size_t sets_left = 0;
    Listed listed{};
    GroupList list{};
};

std::uint64_t Groups::call(group::Command command, Done done, MonoMs patience_ms) {
    const std::uint64_t id = ++last_;
    const group::Refusal refusal = group::refusal_of(command);
    Request& request = requests_[id];
    request = {std::move(command), std::move(done), patience_ms, calls_.now()};
    if (refusal == group::Refusal::kNone) {
        ask(id);
    } else {
        request.alarm =
            calls_.after(0, [this, id, refusal] { finish(id, Fault::kNone, {refusal}); });
    }
    return id;
}

void Groups::cancel(std::uint64_t call) {
    if (const auto over = requests_.extract(call)) {
        calls_.cancel(over.mapped().alarm);
        news_.cancel(over.mapped().wait);
    }
}

void Groups::ask(std::uint64_t id) {
    Request& request = requests_.at(id);
    calls_.cancel(request.alarm);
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
    if (may_retry && calls_.now() < request.answered_at + request.patience_ms) {
        request.alarm = calls_.after(kRetryGroupMs, [this, id] { ask(id); });
        return;
    }
    if (!answer.pending) {
        finish(id, fault, answer);
        return;
    }
    if (const auto* join = std::get_if<group::Join>(&request.command.what)) {
        request.command.what = group::AwaitJoin{{answer.member, join->who.instance}};
    } else if (auto* sync = std::get_if<group::Sync>(&request.command.what)) {
        sync->shares.clear();  // only followers wait, and theirs mean nothing
    }
    request.answered_at = calls_.now();
    request.alarm = calls_.after(request.wait == 0 ? 0 : kAskGroupAgainMs, [this, id] { ask(id); });
}

void Groups::finish(std::uint64_t id, Fault fault, const group::Answer& answer) {
    Done done = std::move(requests_.at(id).done);
    cancel(id);
    done(fault, answer);
}

void Groups::describe(std::string_view name, bool with_positions, Described described) {
    // No group has a longer name, and so a query stays small.
    const std::string bounded(name.substr(0, group::kIdBytesMax + 1));
    calls_.read_encoded(slot_of(name), group::record_key_of({bounded, false, true, with_positions}),
                        [told = std::move(described)](Fault fault, std::string_view bytes) mutable {
                            group::Page page;
                            if (fault != Fault::kNone || !group::decode(bytes, page)) {
                                told(fault == Fault::kNone ? Fault::kUnavailable : fault, {});
                            } else if (page.groups.empty()) {
                                told(Fault::kNotFound, {});
                            } else {
                                told(Fault::kNone, page.groups.front());
                            }
                        });
}

void Groups::list(bool with_positions, Listed listed) {
    const std::size_t sets = calls_.sets().size();
    const auto listing =
        std::make_shared<Listing>(Listing{with_positions, sets, sets, std::move(listed)});
    for (const GroupId set : calls_.sets()) {
        list_from(set, {}, listing);
    }
}

void Groups::list_from(GroupId set, const std::string& name,
                       const std::shared_ptr<Listing>& listing) {
    const auto seen = [this, set, listing](Fault fault, std::string_view bytes) {
        GroupList& all = listing->list;
        group::Page page;
        if (fault == Fault::kNone && group::decode(bytes, page)) {
            std::move(page.groups.begin(), page.groups.end(), std::back_inserter(all.groups));
        } else if (fault != Fault::kUpgrading) {
            all.missing.push_back(set);
        }
        if (!page.next.empty()) {
            list_from(set, page.next, listing);
        } else if (--listing->sets_left == 0 && listing->sets != calls_.sets().size()) {
            list(listing->with_positions, std::move(listing->listed));
        } else if (listing->sets_left == 0) {
            std::sort(all.missing.begin(), all.missing.end());
            std::sort(all.groups.begin(), all.groups.end(),
                      [](const auto& a, const auto& b) { return a.name < b.name; });
            listing->listed(std::move(all));
        }
    };
    calls_.read_encoded(set, group::record_key_of({name, true, false, listing->with_positions}),
                        seen);
}

}  // namespace causeway::partitions
