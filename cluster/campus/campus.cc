#include "cluster/campus/campus.h"

#include <utility>

#include "cluster/campus/roles.h"
#include "cluster/members/problems.h"

namespace causeway::campus {

Campus::Campus(Options options, node::Core& core, node::Control& control, Ports& ports)
    : options_(std::move(options)),
      random_(options_.random_seed),
      context_{options_, core,    control,
               ports,    random_, std::bind_front(&Campus::send_to_node, this)} {}

void Campus::handle_request(Request request, AnswerCallback answered) {
    constexpr MonoMs kForwardedMs = 8'000;
    const control::Model& model = context_.model();
    if (request.forwarded) {
        request.target_node = context_.core.options().self;
    } else if (request.is_for_coordinator()) {
        request.target_node = context_.control.leader();
    }
    if (request.is_for_coordinator() && !request.target_node) {
        answered(fail("the control group has no leader: see `causeway cluster status`"));
    } else if (request.kind == RequestKind::kChunk && !(model.nodes.contains(request.target_node) &&
                                                        context_.core.hears(request.target_node))) {
        // Another node will have to begin the copy anew.
        answered(encode(LogOrTablePiece{.is_compacted_or_abandoned = true}));
    } else {
        send_to_node(std::move(request), kForwardedMs, std::move(answered));
    }
}

void Campus::send_to_node(Request request, MonoMs limit_ms, AnswerCallback answered) {
    const NodeId to = request.target_node;
    if (to == context_.core.options().self && !request.is_for_coordinator()) {
        return local_replicas_.handle_request(request, std::move(answered));
    }
    if (to == context_.core.options().self) {
        start_or_stop_coordinator();
        return coordinator_ ? coordinator_->handle_request(request, std::move(answered))
                            : answered(fail("the control group is changing its leader: try again"));
    }
    if (!context_.model().nodes.contains(to) || !context_.core.hears(to)) {
        return answered(fail(node::group_text(request.set) + " has no leader that answers"));
    }
    request.forwarded = true;
    context_.control.calls().call(
        to, std::string(kCampusRpcMethod), encode(request), limit_ms,
        [name = node::name_of(context_.model(), to), answered = std::move(answered)](
            bool ok, std::string_view body) mutable {
            if (ok) {
                answered(std::string(body));
            } else {
                answered(fail(body.empty() ? name + " does not answer" : std::string(body)));
            }
        });
}

void Campus::start_or_stop_coordinator() {
    const node::ControlGroup& group = context_.control.group();
    const Term term = group.serving() ? group.replica()->term() : Term{};
    if (std::exchange(coordinator_term_, term) != term) {
        coordinator_.reset();
    }
    if (term && !coordinator_) {
        coordinator_.emplace(context_);
        last_logged_state_ = context_.campus();
    }
}

void Campus::on_tick() {
    local_replicas_.tick();
    start_or_stop_coordinator();
    if (!coordinator_) {
        return;
    }
    coordinator_->tick();
    if (last_logged_state_.revision != context_.campus().revision) {
        const std::string line = role_change_log_line(last_logged_state_, context_.campus());
        last_logged_state_ = context_.campus();
        if (!line.empty()) {
            context_.ports.log_line(line);
        }
    }
}

// A campus that is being promoted does not redirect clients to the other campus.
node::ClientRedirect client_redirect_of(const control::Campus& campus) {
    if (control::serves(campus)) {
        return {};
    }
    return {campus.role == Role::kPromoting ? "" : campus.reference};
}

}  // namespace causeway::campus
