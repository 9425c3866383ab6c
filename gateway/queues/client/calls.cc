#include "gateway/queues/client/calls.h"

#include <algorithm>
#include <memory>

#include "core/keyring/keyring.h"
#include "gateway/queues/client/older_level.h"

namespace causeway::queues {
namespace {

// The rest of Records::kRecordReadsMax is for devices.
constexpr std::size_t kReadingMax = 1'024;
constexpr std::size_t kWaitingReadsMax = 65'536;  // one more is answered kUnavailable

// The answers of several sets, which become one.
struct Gathering {
    std::size_t left = 0;
    Calls::Done done;
    mq::Answer whole{};
    bool performed = false;
    std::set<GroupId> asked{};
};

bool says_nothing_there(mq::Fault fault) {
    return fault == mq::Fault::kNotFound || fault == mq::Fault::kNoJob ||
           fault == mq::Fault::kNoRewind;
}

mq::Answer foreign_answer(ResultCode code, std::string_view detail) {
    mq::Answer answer;
    answer.messages = detail;
    if (code == ResultCode::kInvalid) {
        answer.fault = mq::Fault::kUpgrading;
    } else if (code == ResultCode::kQuotaExceeded) {
        answer.fault = mq::Fault::kDiskFull;
    } else if (code == ResultCode::kMoved) {
        answer.fault = mq::Fault::kMoved;
    } else if (code != ResultCode::kOk || detail.empty()) {
        answer.fault = mq::Fault::kUnknown;
    }
    return answer;
}

mq::View view_in(const RecordsFound* found) {
    mq::View view;
    if (found != nullptr && found->records.empty()) {
        view.fault = mq::Fault::kUpgrading;
    } else if (found == nullptr || !mq::decode(found->records.front().value, view)) {
        view.fault = mq::Fault::kUnavailable;
    }
    return view;
}

void add_answer(Gathering& all, const mq::Answer& part) {
    mq::Fault& fault = all.whole.fault;
    all.whole.number += part.number;
    all.performed = all.performed || part.fault == mq::Fault::kNone;
    if (says_nothing_there(fault) && part.fault != mq::Fault::kNone &&
        part.fault != mq::Fault::kNotFound) {
        fault = part.fault;
    }
}

// A set that has split meanwhile may have left its part to a child, which is asked too.
void ask_the_rest(Calls& calls, const std::shared_ptr<Gathering>& all, const std::string& command) {
    for (const GroupId set : calls.sets()) {
        if (!all->asked.insert(set).second) {
            continue;
        }
        ++all->left;
        calls.call_encoded(set, command, false, [&calls, all, command](const mq::Answer& part) {
            add_answer(*all, part);
            if (--all->left == 0) {
                ask_the_rest(calls, all, command);
            }
        });
    }
    if (all->left != 0) {
        return;
    }
    mq::Fault& fault = all->whole.fault;
    if (all->performed && says_nothing_there(fault)) {
        fault = mq::Fault::kNone;
    } else if (all->performed && fault == mq::Fault::kUnavailable) {
        fault = mq::Fault::kUnknown;
    }
    all->done(all->whole);
}

// `places` are those of the command's receipts among all.
void settle_in(Calls& calls, GroupId set, const mq::Command& command,
               const std::shared_ptr<Gathering>& all, std::vector<std::size_t> places) {
    ++all->left;
    calls.call(set, command, [&calls, all, own = std::move(places)](const mq::Answer& part) {
        const mq::Fault fault =
            part.fault == mq::Fault::kNotFound ? mq::Fault::kBadReceipt : part.fault;
        std::vector<std::size_t> moved;
        for (std::size_t i = 0; i < own.size(); ++i) {
            mq::Outcome& outcome = all->whole.outcomes[own[i]];
            outcome = i < part.outcomes.size() ? part.outcomes[i] : mq::Outcome{fault};
            if (outcome.fault == mq::Fault::kMoved) {
                moved.push_back(own[i]);
            }
        }
        ByteReader in(part.messages);
        if (mq::Command rest; !moved.empty() && decode(in, rest)) {
            settle_in(calls, calls.home(rest.name), rest, all, std::move(moved));
        }
        all->performed = all->performed || part.fault == mq::Fault::kNone;
        all->whole.fault =
            all->performed ? mq::Fault::kNone : std::max(all->whole.fault, part.fault);
        if (--all->left == 0) {
            all->done(all->whole);
        }
    });
}

}  // namespace

mq::Settings Calls::stored_settings(std::string_view queue, mq::Settings settings) const {
    if (keys_ != nullptr && settings.called) {
        settings.document = keys_->seal(keyring::place_of_queue(queue), settings.document);
    }
    return settings;
}

// A document that cannot be opened stays unreadable, and so grants nothing and names no endpoint.
mq::View Calls::opened(mq::View view) const {
    for (mq::QueueView& queue : view.queues) {
        if (keys_ != nullptr && queue.settings.called) {
            keys_->open(keyring::place_of_queue(queue.name), queue.settings.document);
        }
    }
    return view;
}

std::uint64_t Calls::call(GroupId set, const mq::Command& command, Done done) {
    std::string bytes;
    mq::encode(CommandHeader{}, command, bytes);
    const auto* send = std::get_if<mq::Send>(&command.action);
    return begin(
        {set, std::move(bytes), std::move(done), false, {}, send != nullptr && send->standby},
        mq::takes_space(command));
}

std::uint64_t Calls::call_encoded(GroupId set, std::string command, bool waits_for_room,
                                  Done done) {
    return begin({set, std::move(command), std::move(done)}, waits_for_room);
}

std::uint64_t Calls::begin(Call made, bool waits_for_room) {
    const std::uint64_t id = ++last_id_;
    const bool standby = made.standby;
    const GroupId set = standby ? submitter_.taker_of(made.set) : made.set;
    calls_.emplace(id, std::move(made));
    if (!has_set(set)) {
        refuse_soon(id, mq::Fault::kBadReceipt);
    } else if (!submitter_.available(set)) {
        standby ? submit(id) : refuse_soon(id, mq::Fault::kUnavailable);
    } else if (waits_for_room && !(held_[set].empty() && submitter_.takes_messages(set))) {
        held_[set].insert(id);
    } else {
        submit(id);
    }
    return id;
}

void Calls::call_foreign(GroupId set, std::string command, bool waits_for_room, Done done,
                         std::optional<Slot> slot) {
    begin({set, std::move(command), std::move(done), true, slot}, waits_for_room);
}

void Calls::follow_slots(GroupId parent) {
    for (const std::uint64_t id : std::exchange(held_[parent], {})) {
        Call& held = calls_.at(id);
        held.set = held.slot ? submitter_.owner(*held.slot) : held.set;
        held_[held.slot ? held.set : parent].insert(id);
    }
    after(0, [this] { on_room(); });
}

void Calls::submit(std::uint64_t id) {
    const Call& call = calls_.at(id);
    if (call.slot) {
        submitter_.submit_at(*call.slot, call.command, CommandTag{kSlot, 1, id});
    } else {
        submitter_.submit_to(call.set, call.command, CommandTag{kSlot, 1, id, call.standby});
    }
}

// It has had its turn for room.
void Calls::follow(std::uint64_t id) {
    Call& call = calls_.at(id);
    ByteReader in(call.command);
    CommandHeader header;
    mq::Command command;
    const GroupId set =
        decode_header(in, header) && decode(in, command) ? home(command.name) : call.set;
    if (std::exchange(call.set, set) == set || !available(set)) {
        refuse(id, mq::Fault::kUnavailable);
    } else {
        submit(id);
    }
}

void Calls::withdraw(std::uint64_t call) {
    for (auto& [set, ids] : held_) {
        if (ids.erase(call) != 0) {
            refuse_soon(call, mq::Fault::kUnavailable);
        }
    }
}

void Calls::on_room() {
    for (auto& [set, ids] : held_) {
        while (!ids.empty() && (submitter_.takes_messages(set) || !submitter_.available(set))) {
            const std::uint64_t id = *ids.begin();
            ids.erase(ids.begin());
            if (submitter_.available(set) || calls_.at(id).standby) {
                submit(id);
            } else {
                refuse_soon(id, mq::Fault::kUnavailable);
            }
        }
    }
}

void Calls::answer(std::uint64_t id, mq::Answer answer) {
    if (auto over = calls_.extract(id)) {
        answer.set = over.mapped().set;
        over.mapped().done(answer);
    }
}

void Calls::refuse(std::uint64_t id, mq::Fault fault) {
    mq::Answer refusal;
    refusal.fault = fault;
    answer(id, std::move(refusal));
}

void Calls::refuse_soon(std::uint64_t id, mq::Fault fault) {
    after(0, [this, id, fault] { refuse(id, fault); });
}

void Calls::try_older(std::uint64_t id) {
    std::string& command = calls_.at(id).command;
    if (std::string older = older_command(command); !older.empty()) {
        command = std::move(older);
        submit(id);
        return;
    }
    ByteReader in(command);
    CommandHeader header;
    mq::Command read;
    const bool within_bounds = decode_header(in, header) && decode(in, read);
    refuse(id, within_bounds ? mq::Fault::kUpgrading : mq::Fault::kInvalid);
}

void Calls::on_result(const CommandTag& tag, ResultCode code, std::string_view detail) {
    const std::uint64_t id = tag.token;
    const auto found = calls_.find(id);
    if (found == calls_.end()) {
        return;
    }
    if (found->second.foreign) {
        answer(id, foreign_answer(code, detail));
        return;
    }
    const auto kind = static_cast<CommandKind>(found->second.command.front());
    const bool older = kind != CommandKind::kQueue;
    mq::Answer read;
    if (code == ResultCode::kOk && older && !detail.empty()) {
        std::string messages;
        answer(id, answer_of_older(kind, detail, messages));
    } else if (code == ResultCode::kOk && !older && mq::decode(detail, read)) {
        if (read.fault == mq::Fault::kMoved && read.outcomes.empty()) {
            follow(id);
        } else {
            if (found->second.standby && read.number != 0) {
                found->second.set = GroupId(static_cast<std::uint32_t>(read.number));
            }
            answer(id, std::move(read));
        }
    } else if (code == ResultCode::kInvalid && !older) {
        try_older(id);
    } else if (code == ResultCode::kQuotaExceeded) {
        refuse(id, older ? mq::Fault::kFull : mq::Fault::kDiskFull);
    } else {
        refuse(id, code == ResultCode::kNotFound ? mq::Fault::kNotFound : mq::Fault::kUnknown);
    }
}

void Calls::on_result_lost(const CommandTag& tag, bool sent) {
    refuse(tag.token, sent ? mq::Fault::kUnknown : mq::Fault::kUnavailable);
}

void Calls::call_all(const mq::Command& command, Done done) {
    const auto all = std::make_shared<Gathering>(Gathering{0, std::move(done)});
    all->whole.fault = mq::Fault::kNotFound;
    std::string bytes;
    mq::encode(CommandHeader{}, command, bytes);
    ask_the_rest(*this, all, bytes);
}

void Calls::settle(std::string_view queue, const std::vector<SetReceipt>& receipts, Done done) {
    std::map<GroupId, std::vector<std::size_t>> by_set;
    for (std::size_t i = 0; i < receipts.size(); ++i) {
        by_set[receipts[i].set].push_back(i);
    }
    const auto all = std::make_shared<Gathering>(Gathering{0, std::move(done)});
    all->whole.outcomes.resize(receipts.size());
    if (receipts.empty()) {
        after(0, [all] { all->done(all->whole); });
    }
    for (auto& of_set : by_set) {
        mq::Settle command;
        command.receipts.reserve(of_set.second.size());
        for (const std::size_t i : of_set.second) {
            command.receipts.push_back(receipts[i].receipt);
        }
        settle_in(*this, of_set.first, {queue, std::move(command)}, all, std::move(of_set.second));
    }
}

void Calls::read(GroupId set, const mq::Query& query, Seen seen) {
    read_key(set, mq::record_key_of(query),
             [this, set, query, told = std::move(seen)](const RecordsFound* found) mutable {
                 mq::View view = opened(view_in(found));
                 view.set = set;
                 if (view.fault == mq::Fault::kMoved && home(query.name) != set) {
                     read(home(query.name), query, std::move(told));
                     return;
                 }
                 view.fault =
                     view.fault == mq::Fault::kMoved ? mq::Fault::kUnavailable : view.fault;
                 told(std::move(view));
             });
}

void Calls::read_key(GroupId set, std::string record_key, Records::Take take,
                     std::optional<Slot> slot) {
    if (reads_.size() >= kWaitingReadsMax) {
        after(0, [told = std::move(take)]() mutable { told(nullptr); });
        return;
    }
    reads_.emplace(++last_id_, Read{set, std::move(record_key), std::move(take), slot});
    read_next();
}

void Calls::read_next() {
    while (!reads_.empty() && reading_ < kReadingMax) {
        Read next = std::move(reads_.begin()->second);
        reads_.erase(reads_.begin());
        next.set = next.slot ? submitter_.owner(*next.slot) : next.set;
        if (!has_set(next.set) || !submitter_.available(next.set)) {
            after(0, [take = std::move(next.take)]() mutable { take(nullptr); });
            continue;
        }
        ++reading_;
        RecordQuery query;
        query.key = std::move(next.key);
        Records::Take told = [this, take = std::move(next.take)](RecordsFound* found) mutable {
            --reading_;
            read_next();
            take(found);
        };
        if (next.slot) {
            submitter_.records()->read_for(next.set, *next.slot, query, std::move(told));
        } else {
            submitter_.records()->read(next.set, query, std::move(told));
        }
    }
}

void Calls::read_all(const mq::Query& query, absl::AnyInvocable<void(std::vector<mq::View>)> seen) {
    struct Views {
        std::size_t left;
        std::vector<mq::View> views;
        absl::AnyInvocable<void(std::vector<mq::View>)> seen;
        mq::Query query;
    };
    const std::size_t count = sets().size();
    const auto all =
        std::make_shared<Views>(Views{count, std::vector<mq::View>(count), std::move(seen), query});
    for (std::size_t i = 0; i < count; ++i) {
        read(sets()[i], query, [this, all, i](mq::View view) {
            all->views[i] = std::move(view);
            if (--all->left != 0) {
                return;
            }
            // Views from both sides of a split would count a part twice, or not at all.
            if (all->views.size() != sets().size()) {
                read_all(all->query, std::move(all->seen));
            } else {
                all->seen(std::move(all->views));
            }
        });
    }
}

void Calls::learn_sets(absl::AnyInvocable<void(mq::Fault)> done) {
    read_all({}, [told = std::move(done)](const std::vector<mq::View>& views) mutable {
        const bool silent = std::any_of(views.begin(), views.end(), [](const mq::View& view) {
            return view.fault == mq::Fault::kUnavailable;
        });
        told(silent ? mq::Fault::kUnavailable : mq::Fault::kNone);
    });
}

Calls::Alarm Calls::after(MonoMs delay_ms, absl::AnyInvocable<void()> task) {
    const Alarm alarm{std::max<MonoMs>(now() + delay_ms, 1), ++last_id_};
    alarms_.emplace(alarm, std::move(task));
    return alarm;
}

// What the tasks add waits for the next call, or a caller that tries again would hold the loop.
void Calls::on_timer() {
    const Alarm last{std::max<MonoMs>(now(), 1), last_id_};
    while (!alarms_.empty() && alarms_.begin()->first <= last) {
        auto task = std::move(alarms_.begin()->second);
        alarms_.erase(alarms_.begin());
        task();
    }
}

}  // namespace causeway::queues
