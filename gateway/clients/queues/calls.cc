#include "gateway/clients/queues/calls.h"

#include <algorithm>
#include <memory>

#include "core/keyring/keyring.h"
#include "gateway/clients/queues/older_level.h"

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
    return call_encoded(set, std::move(bytes), mq::takes_space(command), std::move(done));
}

std::uint64_t Calls::call_encoded(GroupId set, std::string command, bool waits_for_room,
                                  Done done) {
    const std::uint64_t id = ++last_id_;
    calls_.emplace(id, Call{set, std::move(command), std::move(done)});
    if (!std::binary_search(sets().begin(), sets().end(), set)) {
        refuse_soon(id, mq::Fault::kBadReceipt);
    } else if (!submitter_.available(set)) {
        refuse_soon(id, mq::Fault::kUnavailable);
    } else if (waits_for_room && !(held_[set].empty() && submitter_.has_room(set))) {
        held_[set].insert(id);
    } else {
        submit(id);
    }
    return id;
}

void Calls::call_foreign(GroupId set, std::string command, bool waits_for_room, Done done) {
    calls_.at(call_encoded(set, std::move(command), waits_for_room, std::move(done))).foreign =
        true;
}

void Calls::submit(std::uint64_t id) {
    const Call& call = calls_.at(id);
    submitter_.submit_to(call.set, call.command, CommandTag{kSlot, 1, id});
}

void Calls::withdraw(std::uint64_t call) {
    if (const auto found = calls_.find(call); found != calls_.end() &&
                                              held_.contains(found->second.set) &&
                                              held_[found->second.set].erase(call) != 0) {
        refuse_soon(call, mq::Fault::kUnavailable);
    }
}

void Calls::on_room() {
    for (auto& [set, ids] : held_) {
        while (!ids.empty() && (submitter_.has_room(set) || !submitter_.available(set))) {
            const std::uint64_t id = *ids.begin();
            ids.erase(ids.begin());
            if (submitter_.available(set)) {
                submit(id);
            } else {
                refuse_soon(id, mq::Fault::kUnavailable);
            }
        }
    }
}

void Calls::answer(std::uint64_t id, const mq::Answer& answer) {
    if (auto over = calls_.extract(id)) {
        over.mapped().done(answer);
    }
}

void Calls::refuse(std::uint64_t id, mq::Fault fault) {
    mq::Answer refusal;
    refusal.fault = fault;
    answer(id, refusal);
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
        answer(id, read);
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
    const auto all = std::make_shared<Gathering>(Gathering{sets().size(), std::move(done)});
    all->whole.fault = mq::Fault::kNotFound;
    for (const GroupId set : sets()) {
        call(set, command, [all](const mq::Answer& part) {
            mq::Fault& fault = all->whole.fault;
            all->whole.number += part.number;
            all->performed = all->performed || part.fault == mq::Fault::kNone;
            if (says_nothing_there(fault) && part.fault != mq::Fault::kNone &&
                part.fault != mq::Fault::kNotFound) {
                fault = part.fault;
            }
            if (--all->left != 0) {
                return;
            }
            if (all->performed && says_nothing_there(fault)) {
                fault = mq::Fault::kNone;
            } else if (all->performed && fault == mq::Fault::kUnavailable) {
                fault = mq::Fault::kUnknown;
            }
            all->done(all->whole);
        });
    }
}

void Calls::settle(std::string_view queue, const std::vector<SetReceipt>& receipts, Done done) {
    std::map<GroupId, std::vector<std::size_t>> by_set;
    for (std::size_t i = 0; i < receipts.size(); ++i) {
        by_set[receipts[i].set].push_back(i);
    }
    const auto all = std::make_shared<Gathering>(Gathering{by_set.size(), std::move(done)});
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
        call(of_set.first, {queue, std::move(command)},
             [all, places = std::move(of_set.second)](const mq::Answer& part) {
                 const mq::Fault fault =
                     part.fault == mq::Fault::kNotFound ? mq::Fault::kBadReceipt : part.fault;
                 for (std::size_t i = 0; i < places.size(); ++i) {
                     all->whole.outcomes[places[i]] =
                         i < part.outcomes.size() ? part.outcomes[i] : mq::Outcome{fault};
                 }
                 all->performed = all->performed || part.fault == mq::Fault::kNone;
                 all->whole.fault =
                     all->performed ? mq::Fault::kNone : std::max(all->whole.fault, part.fault);
                 if (--all->left == 0) {
                     all->done(all->whole);
                 }
             });
    }
}

void Calls::read(GroupId set, const mq::Query& query, Seen seen) {
    read_key(set, mq::record_key_of(query),
             [this, told = std::move(seen)](const RecordsFound* found) mutable {
                 told(opened(view_in(found)));
             });
}

void Calls::read_key(GroupId set, std::string record_key, Records::Take take) {
    if (reads_.size() >= kWaitingReadsMax) {
        after(0, [told = std::move(take)]() mutable { told(nullptr); });
        return;
    }
    reads_.emplace(++last_id_, Read{set, std::move(record_key), std::move(take)});
    read_next();
}

void Calls::read_next() {
    while (!reads_.empty() && reading_ < kReadingMax) {
        Read next = std::move(reads_.begin()->second);
        reads_.erase(reads_.begin());
        if (!std::binary_search(sets().begin(), sets().end(), next.set) ||
            !submitter_.available(next.set)) {
            after(0, [take = std::move(next.take)]() mutable { take(nullptr); });
            continue;
        }
        ++reading_;
        RecordQuery query;
        query.key = std::move(next.key);
        submitter_.records()->read(
            next.set, query, [this, take = std::move(next.take)](RecordsFound* found) mutable {
                --reading_;
                read_next();
                take(found);
            });
    }
}

void Calls::read_all(const mq::Query& query, absl::AnyInvocable<void(std::vector<mq::View>)> seen) {
    struct Views {
        std::size_t left;
        std::vector<mq::View> views;
        absl::AnyInvocable<void(std::vector<mq::View>)> seen;
    };
    const std::size_t count = sets().size();
    const auto all =
        std::make_shared<Views>(Views{count, std::vector<mq::View>(count), std::move(seen)});
    for (std::size_t i = 0; i < count; ++i) {
        read(sets()[i], query, [all, i](mq::View view) {
            all->views[i] = std::move(view);
            if (--all->left == 0) {
                all->seen(std::move(all->views));
            }
        });
    }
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
