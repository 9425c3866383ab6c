#include "gateway/queues/client/calls.h"

#include <algorithm>
#include <memory>

#include "core/keyring/keyring.h"

namespace causeway::queues {
namespace {

// The answers of several sets, which become one.
struct Joined {
    mq::Answer answer;
    bool performed = false;  // by some set
};

bool says_nothing_there(mq::Fault fault) {
    return fault == mq::Fault::kNotFound || fault == mq::Fault::kNoJob ||
           fault == mq::Fault::kNoRewind;
}

mq::Answer refusal(mq::Fault fault, GroupId set) {
    mq::Answer answer;
    answer.fault = fault;
    answer.set = set;
    return answer;
}

// Of a result that is no answer of a queue.
mq::Fault fault_of(const CallResult& result) {
    if (result.code == ResultCode::kQuotaExceeded) {
        return mq::Fault::kDiskFull;
    }
    if (result.code == ResultCode::kNotFound) {
        return mq::Fault::kNotFound;
    }
    return result.sent ? mq::Fault::kUnknown : mq::Fault::kUnavailable;
}

// Nothing: the command is beyond the bounds of its format.
std::optional<std::string_view> name_in(std::string_view bytes) {
    ByteReader in(bytes);
    CommandHeader header;
    mq::Command command;
    return decode_header(in, header) && decode(in, command) ? std::optional(command.name)
                                                            : std::nullopt;
}

void add_answer(Joined& all, const mq::Answer& part) {
    mq::Fault& fault = all.answer.fault;
    all.answer.number += part.number;
    all.performed = all.performed || part.fault == mq::Fault::kNone;
    if (says_nothing_there(fault) && part.fault != mq::Fault::kNone &&
        part.fault != mq::Fault::kNotFound) {
        fault = part.fault;
    }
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

// `places` are those of the command's receipts among all.
void settle_in(Calls& calls, GroupId set, const mq::Command& command,
               const std::shared_ptr<Gathering<Joined>>& all, std::vector<std::size_t> places) {
    all->expect_another();
    calls.call(set, command, [&calls, all, own = std::move(places)](const mq::Answer& part) {
        const mq::Fault fault =
            part.fault == mq::Fault::kNotFound ? mq::Fault::kBadReceipt : part.fault;
        std::vector<std::size_t> moved;
        for (std::size_t i = 0; i < own.size(); ++i) {
            mq::Outcome& outcome = all->whole.answer.outcomes[own[i]];
            outcome = i < part.outcomes.size() ? part.outcomes[i] : mq::Outcome{fault};
            if (outcome.fault == mq::Fault::kMoved) {
                moved.push_back(own[i]);
            }
        }
        ByteReader in(part.messages);
        if (mq::Command rest; !moved.empty() && decode(in, rest)) {
            settle_in(calls, calls.sets.home(rest.name), rest, all, std::move(moved));
        }
        Joined& joined = all->whole;
        joined.performed = joined.performed || part.fault == mq::Fault::kNone;
        joined.answer.fault =
            joined.performed ? mq::Fault::kNone : std::max(joined.answer.fault, part.fault);
        all->arrive();
    });
}

}  // namespace

std::string command_bytes(const mq::Command& command) {
    std::string bytes;
    mq::encode(CommandHeader{}, command, bytes);
    return bytes;
}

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
    const auto* send = std::get_if<mq::Send>(&command.action);
    return call_encoded(set, command_bytes(command), std::move(done),
                        {mq::takes_space(command), send != nullptr && send->standby});
}

std::uint64_t Calls::call_encoded(GroupId set, std::string command, Done done,
                                  CallOptions options) {
    auto taker = [this, standby = options.standby, told = std::move(done)](
                     CallResult& result) mutable { take(result, standby, told); };
    return sets.call(set, std::move(command), std::move(taker), options);
}

// A command that is sent again has had its turn for room.
void Calls::take(CallResult& result, bool standby, Done& done) {
    mq::Answer answer;
    if (result.code == ResultCode::kInvalid) {
        answer.fault = name_in(result.command) ? mq::Fault::kUpgrading : mq::Fault::kInvalid;
    } else if (result.code != ResultCode::kOk || !mq::decode(result.detail, answer)) {
        done(refusal(sets.has(result.set) ? fault_of(result) : mq::Fault::kBadReceipt, result.set));
        return;
    } else if (answer.fault == mq::Fault::kMoved && answer.outcomes.empty()) {
        const auto name = name_in(result.command);
        const GroupId home = name ? sets.home(*name) : result.set;
        if (home == result.set || !sets.available(home)) {
            done(refusal(mq::Fault::kUnavailable, home));
        } else {
            call_encoded(home, std::move(result.command), std::move(done), {false, standby});
        }
        return;
    } else if (standby && answer.number != 0) {
        result.set = GroupId(static_cast<std::uint32_t>(answer.number));
    }
    answer.set = result.set;
    done(answer);
}

void Calls::call_all(const mq::Command& command, Done done) {
    const auto all = std::make_shared<Joined>();
    all->answer.fault = mq::Fault::kNotFound;
    sets.call_all(
        command_bytes(command),
        [this, all](CallResult& result, absl::AnyInvocable<void()> taken) {
            Done add = [all, next = std::move(taken)](const mq::Answer& part) mutable {
                add_answer(*all, part);
                next();
            };
            take(result, false, add);
        },
        [all, told = std::move(done)]() mutable {
            mq::Fault& fault = all->answer.fault;
            if (all->performed && says_nothing_there(fault)) {
                fault = mq::Fault::kNone;
            } else if (all->performed && fault == mq::Fault::kUnavailable) {
                fault = mq::Fault::kUnknown;
            }
            told(all->answer);
        });
}

void Calls::settle(std::string_view queue, const std::vector<SetReceipt>& receipts, Done done) {
    std::map<GroupId, std::vector<std::size_t>> by_set;
    for (std::size_t i = 0; i < receipts.size(); ++i) {
        by_set[receipts[i].set].push_back(i);
    }
    const auto all = gather<Joined>(
        1, [told = std::move(done)](const Joined& joined) mutable { told(joined.answer); });
    all->whole.answer.outcomes.resize(receipts.size());
    if (receipts.empty()) {
        sets.after(0, [all] { all->arrive(); });
        return;
    }
    for (auto& of_set : by_set) {
        mq::Settle command;
        command.receipts.reserve(of_set.second.size());
        for (const std::size_t i : of_set.second) {
            command.receipts.push_back(receipts[i].receipt);
        }
        settle_in(*this, of_set.first, {queue, std::move(command)}, all, std::move(of_set.second));
    }
    all->arrive();
}

void Calls::read(GroupId set, const mq::Query& query, Seen seen) {
    sets.read(set, {mq::record_key_of(query), false, {}, 1},
              [this, set, query, told = std::move(seen)](const RecordsFound* found) mutable {
                  mq::View view = opened(view_in(found));
                  view.set = set;
                  if (view.fault == mq::Fault::kMoved && sets.home(query.name) != set) {
                      read(sets.home(query.name), query, std::move(told));
                      return;
                  }
                  view.fault =
                      view.fault == mq::Fault::kMoved ? mq::Fault::kUnavailable : view.fault;
                  told(std::move(view));
              });
}

void Calls::read_all(const mq::Query& query, absl::AnyInvocable<void(std::vector<mq::View>)> seen) {
    sets.ask_all<mq::View>(
        [this, query](GroupId set, SetClient::Tell<mq::View> tell) {
            read(set, query, std::move(tell));
        },
        [told = std::move(seen)](Gathered<mq::View> all) mutable { told(std::move(all.parts)); });
}

void Calls::learn_sets(absl::AnyInvocable<void(mq::Fault)> done) {
    read_all({}, [told = std::move(done)](const std::vector<mq::View>& views) mutable {
        const bool silent =
            std::ranges::count(views, mq::Fault::kUnavailable, &mq::View::fault) != 0;
        told(silent ? mq::Fault::kUnavailable : mq::Fault::kNone);
    });
}

}  // namespace causeway::queues
