// The commands and reads of queues, over a loop's SetClient, whose header has the rules for
// callbacks. A command or read that a set answers with kMoved is repeated at the home of its name.
// The loop learns of a split before any answer given after it, so the home is then another set.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/queue/query.h"
#include "gateway/calls/set_client.h"
#include "gateway/queues/client/message_parts.h"

namespace causeway::keyring {
class Keyring;
}

namespace causeway::queues {

// The bytes for Calls::call_encoded().
[[nodiscard]] std::string command_bytes(const mq::Command& command);

class Calls {
public:
    using Done = absl::AnyInvocable<void(const mq::Answer& answer)>;
    using Seen = absl::AnyInvocable<void(mq::View view)>;

    explicit Calls(SetClient& over) : sets(over) {}

    // Effect: the document of a queue with an endpoint is sealed by stored_settings(), and opened
    // in every view. `keys` must outlive this.
    void seal_with(const keyring::Keyring& keys) { keys_ = &keys; }
    [[nodiscard]] mq::Settings stored_settings(std::string_view queue, mq::Settings settings) const;

    // Effect: the set applies the command. One that has messages waits during backpressure. Returns
    // the call's number for SetClient::withdraw().
    std::uint64_t call(GroupId set, const mq::Command& command, Done done);
    // Sends the command to the home set of `command.name`.
    std::uint64_t call(const mq::Command& command, Done done) {
        return call(sets.home(command.name), command, std::move(done));
    }
    std::uint64_t call_encoded(GroupId set, std::string command, Done done,
                               CallOptions options = {});
    // Every set applies the command, and the numbers are summed. The fault is that of any set,
    // though others may have applied it. It is kNotFound, kNoJob or kNoRewind only if none has.
    void call_all(const mq::Command& command, Done done);
    // Settles each receipt in the set that gave it, with one outcome for each. The answer has a
    // fault only if no set could look at its receipts.
    void settle(std::string_view queue, const std::vector<SetReceipt>& receipts, Done done);

    void read(GroupId set, const mq::Query& query, Seen seen);
    // The views are in the order of SetClient::all().
    void read_all(const mq::Query& query, absl::AnyInvocable<void(std::vector<mq::View>)> seen);
    // For a receipt of a set that this loop does not know, though another one may. `done` gets
    // kNone when the loop knows all sets that there were at this call, or else kUnavailable.
    void learn_sets(absl::AnyInvocable<void(mq::Fault)> done);

    SetClient& sets;

private:
    void take(CallResult& result, bool standby, Done& done);
    [[nodiscard]] mq::View opened(mq::View view) const;

    const keyring::Keyring* keys_ = nullptr;
};

}  // namespace causeway::queues
