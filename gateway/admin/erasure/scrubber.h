// Removes the bytes of erased devices from this node's files (docs/decisions/0106-erasure.md).
// One document of the control group says that a scrub is wanted, and when. Its revision numbers
// the erasures. Each node scrubs by itself, and notes in a document of its own up to which number
// it has come. So a node that was down finds its work when it returns, and holds up no other.
//
// Admin loop. It must be destroyed after the node has stopped.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "cluster/node/node.h"
#include "core/io/timer.h"
#include "gateway/admin/api/nodes/questions.h"
#include "gateway/admin/registry/directory.h"
#include "gateway/http/routes.h"

namespace causeway::erasure {

// A scrub rewrites the node's whole store, so it waits this long for further erasures.
inline constexpr std::uint64_t kScrubDelayMs = 3'600'000;

class Scrubber final : public SubmitterEvents {
public:
    // Everything that is referred to here must outlive the Scrubber.
    struct Parts {
        io::Loop& loop;
        node::Node& node;
        const registry::Directory& directory;
        api::Routes& routes;
        api::Questions& questions;
        std::function<void(const std::string& line)> note;  // for the program's log
    };
    // Effect: answers GET /v1/erasure, and begins to work when the loop runs.
    explicit Scrubber(Parts parts);

    // Effect: every node will scrub, within kScrubDelayMs or `at_once`. The answer's version is the
    // number of this erasure, and `due_ms` the date at which the nodes begin.
    using Asked = absl::AnyInvocable<void(const node::Answer& answer, std::uint64_t due_ms)>;
    void ask_all_nodes(bool at_once, Asked done);

    void on_result(const CommandTag&, ResultCode, std::string_view) override {}
    void on_result_lost(const CommandTag&, bool) override {}
    void on_outputs(const StreamOutputs&) override {}
    void on_room() override {}
    void on_home_lost(GroupId) override {}

private:
    // One scrub of this node.
    struct Round {
        std::uint64_t erasure = 0;           // the last that it covers
        std::vector<std::uint64_t> indexes;  // as Node::scrub() takes them; empty: not read yet
    };

    // Each of these ends by starting the timer, so only one is in progress at a time.
    void look();
    void read_indexes();
    void scrub();
    void store_progress();
    void rest(std::string waits, MonoMs for_ms = 1'000);

    void show(io::HttpResponder responder);

    Parts parts_;
    io::Timer timer_;
    std::unique_ptr<Submitter> submitter_;  // Made at the first scrub: it opens command channels.
    io::TurnHook hook_;
    std::optional<Round> round_;
    MonoMs due_at_ = 0;           // 0: no scrub waits
    std::uint64_t scrubbed_ = 0;  // the last erasure that a round of this process has covered
    std::string waits_;
};

}  // namespace causeway::erasure
