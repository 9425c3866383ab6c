// Takes the queries and commands of core/message/steer.h to the sets. Admin loop. It must be
// destroyed after the node has stopped.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "core/io/loop.h"
#include "core/message/steer.h"
#include "core/message/submitter.h"

namespace causeway::node {
class Node;
}

namespace causeway::sessions {

struct Reading {
    std::vector<steer::View> views;  // of the sets that answered; of a page, that one
    std::vector<GroupId> missing;
    bool below_level = false;
    std::vector<GroupId> answered{};  // the set of each view, unless it is a page
};

struct Steered {
    std::optional<ResultCode> code;       // nothing: the set's leader was lost
    std::optional<steer::Answer> answer;  // may be lost with a leader, though the code is not
    bool sent = true;                     // false: nothing was done
};

class SetsLink final : public SubmitterEvents {
public:
    // Each is called once, now or later.
    using Read = std::function<void(Reading&)>;
    using Done = std::function<void(const Steered&)>;

    SetsLink(io::Loop& loop, node::Node& node) : loop_(loop), node_(node) {}

    [[nodiscard]] GroupId home(std::string_view key) { return link().home(key); }

    // From the home of the query's text, or with kNamed from the homes of its names.
    void read(const steer::Query& query, const Read& take);
    void read_all(const steer::Query& query, const Read& take);
    void read_page(const steer::Query& query, const Read& take);
    // At the home of `key`. Precondition: that has answered a query, so it is at kLevelOfInsight.
    void perform(std::string_view key, const steer::Command& command, Done done);
    // The same at a set. If that splits meanwhile, the command stays with the parent.
    void perform(GroupId set, const steer::Command& command, Done done);

    void on_result(const CommandTag& tag, ResultCode code, std::string_view detail) override;
    void on_result_lost(const CommandTag& tag, bool sent) override;
    void on_outputs(const StreamOutputs&) override {}
    void on_room() override {}
    void on_home_lost(GroupId) override {}

private:
    struct Paging;
    // If a set splits meanwhile, `again` is called in the place of `take`.
    void ask(const std::map<GroupId, steer::Query>& queries, Read take,
             std::function<void()> again);
    void go_on(const std::shared_ptr<Paging>& paging);
    void submit(GroupId set, std::optional<Slot> slot, const steer::Command& command, Done done);
    // Made when it is first needed, because it keeps a stream to every set.
    Submitter& link();

    io::Loop& loop_;
    node::Node& node_;
    std::unique_ptr<Submitter> submitter_;
    io::TurnHook hook_;
    std::map<std::uint64_t, Done> waiting_;  // bounded by the windows of the sets
    std::uint64_t next_ = 1;
};

}  // namespace causeway::sessions
