#include "gateway/calls/set_client.h"

namespace causeway {
namespace {

// The rest of Records::kRecordReadsMax is for devices.
constexpr std::size_t kReadingMax = 1'024;
constexpr std::size_t kWaitingReadsMax = 65'536;  // one more gets no answer

struct CallToAll {
    std::string command;
    SetClient::Each each;
    absl::AnyInvocable<void()> done;
    std::set<GroupId> asked{};
};

// A set that has split meanwhile may have left its part to a child, which is asked too.
void call_the_rest(SetClient& sets, const std::shared_ptr<CallToAll>& all) {
    if (all->asked.size() == sets.all().size()) {
        all->done();
        return;
    }
    const auto round = after_all(sets.all().size() - all->asked.size(),
                                 [&sets, all] { call_the_rest(sets, all); });
    for (const GroupId set : sets.all()) {
        if (all->asked.insert(set).second) {
            sets.call(set, all->command, [all, round](CallResult& result) {
                all->each(result, [round] { round->arrive(); });
            });
        }
    }
}

}  // namespace

Called<std::string_view> CallResult::answer() const {
    if (code == ResultCode::kOk && !detail.empty()) {
        return detail;
    }
    return tl::unexpected(!sent                                ? CallError::kUnavailable
                          : code == ResultCode::kInvalid       ? CallError::kUpgrading
                          : code == ResultCode::kQuotaExceeded ? CallError::kDiskFull
                          : code == ResultCode::kMoved         ? CallError::kMoved
                                                               : CallError::kUnknown);
}

Called<std::string_view> answer_in(const RecordsFound* found) {
    if (found == nullptr || found->records.empty()) {
        return tl::unexpected(found == nullptr ? CallError::kUnavailable : CallError::kUpgrading);
    }
    return found->records.front().value;
}

SetClient::SetClient(Submitter& to, Now now) : submitter(to), now_(std::move(now)) {
    submitter.watch_splits([this](GroupId parent, GroupId /*child*/) { follow_slots(parent); });
}

GroupId SetClient::set_of(Where where) const {
    const Slot* slot = std::get_if<Slot>(&where);
    return slot != nullptr ? submitter.owner(*slot) : std::get<GroupId>(where);
}

std::uint64_t SetClient::call(Where where, std::string command, Done done, CallOptions options) {
    const std::uint64_t id = ++last_id_;
    const GroupId own = set_of(where);
    const GroupId set = options.standby ? submitter.taker_of(own) : own;
    calls_.emplace(id, Call{where, own, std::move(command), std::move(done), options.standby});
    if (!has(set) || !(available(set) || options.standby)) {
        refuse_soon(id);
    } else if (options.waits_for_room && available(set) &&
               !(held_[set].empty() && submitter.takes_messages(set))) {
        held_[set].insert(id);
    } else {
        submit(id);
    }
    return id;
}

void SetClient::call_all(std::string command, Each each, absl::AnyInvocable<void()> done) {
    call_the_rest(*this, std::make_shared<CallToAll>(
                             CallToAll{std::move(command), std::move(each), std::move(done)}));
}

// What waits for room follows its slot, in its order.
void SetClient::follow_slots(GroupId parent) {
    for (const std::uint64_t id : std::exchange(held_[parent], {})) {
        Call& held = calls_.at(id);
        held.set = set_of(held.where);
        held_[std::holds_alternative<Slot>(held.where) ? held.set : parent].insert(id);
    }
    after(0, [this] { on_room(); });
}

void SetClient::submit(std::uint64_t id) {
    const Call& call = calls_.at(id);
    if (const Slot* slot = std::get_if<Slot>(&call.where)) {
        submitter.submit_at(*slot, call.command, CommandTag{kSlot, 1, id});
    } else {
        submitter.submit_to(call.set, call.command, CommandTag{kSlot, 1, id, call.standby});
    }
}

void SetClient::withdraw(std::uint64_t call) {
    for (auto& [set, ids] : held_) {
        if (ids.erase(call) != 0) {
            refuse_soon(call);
        }
    }
}

void SetClient::on_room() {
    for (auto& [set, ids] : held_) {
        while (!ids.empty() && (submitter.takes_messages(set) || !available(set))) {
            const std::uint64_t id = *ids.begin();
            ids.erase(ids.begin());
            if (available(set) || calls_.at(id).standby) {
                submit(id);
            } else {
                refuse_soon(id);
            }
        }
    }
}

void SetClient::finish(std::uint64_t id, std::optional<ResultCode> code, std::string_view detail,
                       bool sent) {
    if (auto over = calls_.extract(id)) {
        Call& call = over.mapped();
        CallResult result{call.set, code, detail, sent, std::move(call.command)};
        call.done(result);
    }
}

void SetClient::refuse_soon(std::uint64_t id) {
    after(0, [this, id] { finish(id, std::nullopt, {}, false); });
}

void SetClient::on_result(const CommandTag& tag, ResultCode code, std::string_view detail) {
    finish(tag.token, code, detail, true);
}

void SetClient::on_result_lost(const CommandTag& tag, bool sent) {
    finish(tag.token, std::nullopt, {}, sent);
}

bool SetClient::reads_crowded() const { return reads_.size() >= kWaitingReadsMax / 2; }

void SetClient::read(Where where, RecordQuery query, Records::Take take) {
    if (reads_.size() >= kWaitingReadsMax) {
        after(0, [told = std::move(take)]() mutable { told(nullptr); });
        return;
    }
    reads_.emplace(++last_id_, Read{where, std::move(query), std::move(take)});
    read_next();
}

void SetClient::read_next() {
    while (!reads_.empty() && reading_ < kReadingMax) {
        Read next = std::move(reads_.begin()->second);
        reads_.erase(reads_.begin());
        const GroupId set = set_of(next.where);
        if (!has(set) || !available(set)) {
            after(0, [take = std::move(next.take)]() mutable { take(nullptr); });
            continue;
        }
        ++reading_;
        Records::Take told = [this, take = std::move(next.take)](RecordsFound* found) mutable {
            --reading_;
            read_next();
            take(found);
        };
        if (const Slot* slot = std::get_if<Slot>(&next.where)) {
            submitter.records()->read_for(set, *slot, next.query, std::move(told));
        } else {
            submitter.records()->read(set, next.query, std::move(told));
        }
    }
}

SetClient::Alarm SetClient::after(MonoMs delay_ms, absl::AnyInvocable<void()> task) {
    const Alarm alarm{std::max<MonoMs>(now() + delay_ms, 1), ++last_id_};
    alarms_.emplace(alarm, std::move(task));
    return alarm;
}

// What the tasks add waits for the next call, or a caller that tries again would hold the loop.
void SetClient::on_timer() {
    const Alarm last{std::max<MonoMs>(now(), 1), last_id_};
    while (!alarms_.empty() && alarms_.begin()->first <= last) {
        auto task = std::move(alarms_.begin()->second);
        alarms_.erase(alarms_.begin());
        task();
    }
}

}  // namespace causeway
