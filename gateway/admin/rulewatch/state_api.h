// /v1/rules/state: what rules with memory keep, read from the leaders of all sets, and forgetting
// it. Admin loop. It must be destroyed after the node has stopped.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/io/http_server.h"
#include "core/io/loop.h"
#include "core/keyed/model.h"
#include "core/message/submitter.h"
#include "gateway/access/tokens/permit.h"
#include "gateway/http/routes.h"
#include "gateway/routing/router/rules_router.h"

namespace causeway::node {
class Node;
}

namespace causeway::rulewatch {

class StateApi final : public SubmitterEvents {
public:
    StateApi(io::Loop& loop, node::Node& node, const router::RulesRouter& router)
        : loop_(loop), node_(node), router_(router) {}

    void list(api::Call& call);
    void erase(const io::HttpRequest& request, io::HttpResponder responder);

    void on_result(const CommandTag& tag, ResultCode code, std::string_view detail) override;
    void on_result_lost(const CommandTag& tag, bool sent) override;
    void on_outputs(const StreamOutputs&) override {}
    void on_room() override {}
    void on_home_lost(GroupId) override {}
    void on_split(GroupId parent, GroupId child) override;

private:
    struct Forgetting;

    void forget(const std::string& rule, const std::optional<std::string>& key,
                io::HttpResponder responder);
    void forget_in(GroupId set, const std::shared_ptr<Forgetting>& all);
    // `keys`: nothing if it is not known whether the set has done it.
    void forgotten(std::uint64_t token, std::optional<std::uint64_t> keys);
    // Made when it is first needed, because it keeps a stream to every set.
    Submitter& link();

    io::Loop& loop_;
    node::Node& node_;
    const router::RulesRouter& router_;
    std::unique_ptr<Submitter> submitter_;
    io::TurnHook hook_;
    // By token, and bounded by the windows of the sets.
    std::map<std::uint64_t, std::pair<GroupId, std::shared_ptr<Forgetting>>> waiting_;
    std::uint64_t next_ = 1;
};

}  // namespace causeway::rulewatch
