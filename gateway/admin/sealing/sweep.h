// One pass over every value with a secret: the control group's, and then each set's devices and
// queues with endpoints. What is not sealed with the agreed key is stored again, by the ordinary
// commands and with the revision that was read, so a change that comes between is never undone.
//
// Admin loop. It must be destroyed after the node has stopped.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "cluster/node/node.h"

namespace causeway::sealing {

struct Swept {
    std::uint64_t stale = 0;  // values that were not sealed with the agreed key
    std::string fault;        // Why some values may still be stale, for a person.
    // How far each group had applied when it was read, by its id. 0: there is no such set.
    std::vector<std::uint64_t> indexes;

    [[nodiscard]] bool clean() const { return stale == 0 && fault.empty(); }
};

class Sweep final : public SubmitterEvents {
public:
    Sweep(io::Loop& loop, node::Node& node) : loop_(loop), node_(node) {}

    // Effect: `done` is called once, now or later. `stored` comes from Node::stored_view().
    // Precondition: no pass is in progress.
    void start(const control::Model& stored, std::function<void(const Swept&)> done);
    // Values that were stored again since the process began.
    [[nodiscard]] std::uint64_t rewritten() const { return rewritten_; }

    void on_result(const CommandTag& tag, ResultCode code, std::string_view detail) override;
    void on_result_lost(const CommandTag& tag, bool sent) override;
    void on_outputs(const StreamOutputs&) override {}
    void on_room() override {}
    void on_home_lost(GroupId) override {}
    void on_split(GroupId /*parent*/, GroupId child) override { sets_.push_back(child); }

private:
    enum class Table : std::uint8_t { kRecords, kQueues };

    // Effect: begins the next batch, unless commands of the last one are unanswered.
    void go_on();
    void propose_some();
    void read_page();
    // Both return the name after which the next page begins, or an empty one at the end.
    std::string take_records(const RecordsFound& found);
    std::string take_queues(const RecordsFound& found);
    // Effect: `value` is sealed with the agreed key. False: it was already, or cannot be opened.
    bool seal_anew(const std::string& place, std::string& value);
    void submit(std::string_view key, const std::string& command);
    void on_answered();
    [[nodiscard]] GroupId set() const { return sets_[set_at_]; }

    io::Loop& loop_;
    node::Node& node_;
    std::unique_ptr<Submitter> submitter_;  // Made at the first pass: it opens command channels.
    io::TurnHook hook_;
    std::uint64_t rewritten_ = 0;
    std::uint64_t last_token_ = 0;

    std::function<void(const Swept&)> done_;
    Swept swept_;
    std::string key_;
    std::vector<control::Command> commands_;
    std::vector<GroupId> sets_;  // those of the start, and then the children of splits
    std::size_t set_at_ = 0;
    Table table_ = Table::kRecords;
    std::string after_;
    std::size_t unanswered_ = 0;
};

}  // namespace causeway::sealing
