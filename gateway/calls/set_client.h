// One loop's client of the sets: commands, reads and timers. It knows no feature. It waits under
// backpressure, follows slots through splits, and asks again when a split has made an answer of all
// sets partial.
//
// Here and in the clients of queues and streams, a callback is called once, unless it was
// cancelled. It may call into the client again, and its arguments live only during the call. It is
// not called from inside the function that was given it, unless that says so. The callers' own
// limits bound the number of callbacks. Deterministic; the loop's thread only.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include <absl/container/flat_hash_map.h>
#include <absl/functional/any_invocable.h>
#include <tl/expected.hpp>

#include "core/base/gather.h"
#include "core/message/submitter.h"

namespace causeway {

// Why a command or a read has no answer of its feature.
enum class CallError : std::uint8_t {
    kUnavailable,  // nothing was done
    kUnknown,      // the command may have been applied
    kUpgrading,    // the set's level or the program of its leader lacks the feature
    kDiskFull,
    kMoved,
};

template <typename Answer>
using Called = tl::expected<Answer, CallError>;

// Where a command or a read goes. One addressed to a slot follows the slot through splits, and
// keeps its order. One addressed to a set stays with the parent when the set splits.
using Where = std::variant<Slot, GroupId>;

struct CallOptions {
    bool waits_for_room = false;  // the command has messages, and waits under backpressure
    bool standby = false;         // a partner may take the command while its set has no leader
};

struct CallResult {
    GroupId set;
    std::optional<ResultCode> code;  // nothing: the set has not answered
    std::string_view detail;
    bool sent = true;     // false: nothing was done
    std::string command;  // for a caller that sends it again

    // The detail, if the set has applied the command and has given one.
    [[nodiscard]] Called<std::string_view> answer() const;
};

// What the sets have answered, in the order of their numbers.
template <typename Part>
struct Gathered {
    std::vector<Part> parts;
    std::vector<GroupId> answered;  // the set of each part
    std::vector<GroupId> missing;
};

// The value of the first record, which is how a set answers a query of a feature.
[[nodiscard]] Called<std::string_view> answer_in(const RecordsFound* found);

class SetClient {
public:
    static constexpr std::uint32_t kSlot = ~1U;  // in the tags of its commands
    using Now = std::function<MonoMs()>;
    using Done = absl::AnyInvocable<void(CallResult& result)>;
    using Alarm = std::pair<MonoMs, std::uint64_t>;
    template <typename Part>
    using Tell = absl::AnyInvocable<void(Called<Part> part)>;
    template <typename Part>
    using TakeAll = absl::AnyInvocable<void(Gathered<Part> all)>;

    // The client watches the submitter's splits, and must live while the submitter has events.
    SetClient(Submitter& to, Now now);
    SetClient(const SetClient&) = delete;
    SetClient& operator=(const SetClient&) = delete;

    [[nodiscard]] const std::vector<GroupId>& all() const { return submitter.sets(); }
    [[nodiscard]] bool has(GroupId set) const { return std::ranges::binary_search(all(), set); }
    [[nodiscard]] GroupId home(std::string_view name) const { return submitter.home(name); }
    [[nodiscard]] GroupId set_of(Where where) const;
    [[nodiscard]] bool available(GroupId set) const { return submitter.available(set); }

    // Effect: the set applies the encoded command. Returns a number for withdraw().
    std::uint64_t call(Where where, std::string command, Done done, CallOptions options = {});
    // Effect: if backpressure still holds the command back, it is not sent.
    void withdraw(std::uint64_t call);
    // Effect: every set applies the command, also a child that appears meanwhile. `each` gets the
    // result of each set and calls `taken`, now or later. `done` is called after the last `taken`.
    using Each = absl::AnyInvocable<void(CallResult& result, absl::AnyInvocable<void()> taken)>;
    void call_all(std::string command, Each each, absl::AnyInvocable<void()> done);

    // `take` gets null if the set does not answer.
    void read(Where where, RecordQuery query, Records::Take take);
    // Whether half as many reads wait as may. The rest is for requests that need only a few.
    [[nodiscard]] bool reads_crowded() const;
    // As read(), but decodes the answer with `decode(std::string_view, View&)`.
    template <typename View>
    void read_view(Where where, std::string record_key, Tell<View> tell) {
        read(where, {std::move(record_key), false, {}, 1},
             [told = std::move(tell)](const RecordsFound* found) mutable {
                 told(answer_in(found).and_then([](std::string_view bytes) -> Called<View> {
                     View view;
                     return decode(bytes, view) ? Called<View>(std::move(view))
                                                : tl::unexpected(CallError::kUnavailable);
                 }));
             });
    }
    template <typename View>
    void read_all(std::string record_key, TakeAll<View> take) {
        ask_all<View>([this, key = std::move(record_key)](
                          GroupId set, Tell<View> tell) { read_view(set, key, std::move(tell)); },
                      std::move(take));
    }
    // Effect: calls `ask` for each set, which calls its `tell` once, now or later. All are asked
    // again if a set has split meanwhile, because answers from both sides of a split would have a
    // row twice, or not at all.
    template <typename Part>
    void ask_all(std::function<void(GroupId set, Tell<Part> tell)> ask, TakeAll<Part> take);

    [[nodiscard]] MonoMs now() const { return now_(); }
    Alarm after(MonoMs delay_ms, absl::AnyInvocable<void()> task);
    void cancel(Alarm alarm) { alarms_.erase(alarm); }

    // The loop's owner forwards the results tagged kSlot, and calls on_room() for a lost home too.
    void on_result(const CommandTag& tag, ResultCode code, std::string_view detail);
    void on_result_lost(const CommandTag& tag, bool sent);
    void on_room();
    void on_timer();
    // When on_timer() is wanted; 0: never. Ask at the end of each turn.
    [[nodiscard]] MonoMs deadline() const {
        return alarms_.empty() ? 0 : alarms_.begin()->first.first;
    }

    Submitter& submitter;

private:
    struct Call {
        Where where;
        GroupId set;
        std::string command;
        Done done;
        bool standby = false;
    };
    struct Read {
        Where where;
        RecordQuery query;
        Records::Take take;
    };

    void follow_slots(GroupId parent);
    void submit(std::uint64_t id);
    void finish(std::uint64_t id, std::optional<ResultCode> code, std::string_view detail,
                bool sent);
    void refuse_soon(std::uint64_t id);
    void read_next();

    Now now_;
    std::uint64_t last_id_ = 0;
    absl::flat_hash_map<std::uint64_t, Call> calls_;
    std::map<GroupId, std::set<std::uint64_t>> held_;  // calls held back by backpressure
    std::map<std::uint64_t, Read> reads_;              // that wait for their turn
    std::size_t reading_ = 0;
    std::map<Alarm, absl::AnyInvocable<void()>> alarms_;
};

template <typename Part>
void SetClient::ask_all(std::function<void(GroupId, Tell<Part>)> ask, TakeAll<Part> take) {
    using Answers = std::map<GroupId, Called<Part>>;
    const auto answers =
        gather<Answers>(all().size(), [this, ask, taker = std::move(take)](Answers by_set) mutable {
            if (by_set.size() != all().size()) {
                ask_all<Part>(std::move(ask), std::move(taker));
                return;
            }
            Gathered<Part> whole;
            for (auto& [set, part] : by_set) {
                if (part) {
                    whole.parts.push_back(std::move(*part));
                    whole.answered.push_back(set);
                } else {
                    whole.missing.push_back(set);
                }
            }
            taker(std::move(whole));
        });
    for (const GroupId set : all()) {
        ask(set, [answers, set](Called<Part> part) {
            answers->whole.emplace(set, std::move(part));
            answers->arrive();
        });
    }
}

}  // namespace causeway
