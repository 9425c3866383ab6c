// Lists and sums that are the same whichever node is asked: this node's part and those of all
// others. What does not answer in time is named in the answer. Part of the API's loop; inside this
// module.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <absl/functional/any_invocable.h>

#include "core/io/http_server.h"
#include "core/io/timer.h"
#include "gateway/admin/api/nodes/node_part.h"
#include "gateway/http/json_body.h"

namespace causeway::api {

// What one node answered to a question of node_part.h.
struct Part {
    NodeId node;
    std::string name;
    std::optional<std::string> text;  // nullopt: no answer
    bool refuses = false;             // the node will never answer: see node::NodeAnswer
};

// The member `key` of the answer. Null: the node is silent, or its answer has no such member.
[[nodiscard]] Json answered_under(const Part& part, const char* key);

// {"queues": […], "missing_sets": […], "stale_sets": […]}: each queue summed over its sets, by
// name. The leader's numbers count; of two leaders, those of the later term. A set with a silent
// leader is stale, with the numbers of the replica that has applied most, or else missing.
[[nodiscard]] Json whole_queues(const std::vector<Part>& parts, const std::vector<GroupId>& sets);

// {"rules": […], "missing_nodes": […]}: each rule with the sum of what the nodes counted, in the
// order of the first part.
[[nodiscard]] Json whole_rules(const std::vector<Part>& parts);

class WholeLists {
public:
    // All arguments must outlive this object.
    WholeLists(io::Loop& loop, node::Node& node, const EvaluatedRules& rules)
        : loop_(loop), node_(node), rules_(rules), timer_(loop, [this] { ask_again(); }) {}

    // Effect: answers GET /v1/queues. A leader that says nothing is waited for, at most 3 s.
    void queues(io::HttpResponder responder);
    // Effect: answers GET /v1/rules/metrics, or of one rule when `id` is not empty.
    void rules(const std::string& id, io::HttpResponder responder);
    // Effect: `take` is called with the answers of all nodes, this one's first.
    void ask(const std::string& question, absl::AnyInvocable<void(std::vector<Part>)> take);

private:
    struct Waiting {
        io::HttpResponder responder;
        MonoMs until = 0;
    };

    void ask_queues(const std::shared_ptr<Waiting>& waiting);
    void ask_again();

    io::Loop& loop_;
    node::Node& node_;
    const EvaluatedRules& rules_;
    std::vector<std::shared_ptr<Waiting>> waiting_;  // bounded by the server's connections
    io::Timer timer_;
};

}  // namespace causeway::api
