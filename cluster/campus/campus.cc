#include "cluster/campus/campus.h"

#include <utility>

#include "cluster/campus/roles.h"
#include "cluster/members/problems.h"

namespace causeway::campus {

Campus::Campus(Options options, node::Core& core, node::Control& control, Ports& ports)
    : options_(std::move(options)),
      random_(options_.seed),
      site_{options_, core, control, ports, random_, std::bind_front(&Campus::ask, this)} {}

void Campus::handle_request(Request request, Answered answered) {
    constexpr MonoMs kForwardedMs = 8'000;
    const control::Model& model = site_.model();
    if (request.forwarded) {
        request.node = site_.core.options().self;
    } else if (request.is_for_coordinator()) {
        request.node = site_.control.leader();
    }
    if (request.is_for_coordinator() && !request.node) {
        answered(fail("the control group has no leader: see `causeway cluster status`"));
    } else if (request.step == Step::kChunk &&
               !(model.nodes.contains(request.node) && site_.core.hears(request.node))) {
        answered(encode(Piece{.gone = true}));  // Another node will have to begin the copy anew.
    } else {
        ask(std::move(request), kForwardedMs, std::move(answered));
    }
}

void Campus::ask(Request request, MonoMs limit_ms, Answered answered) {
    const NodeId to = request.node;
    if (to == site_.core.options().self && !request.is_for_coordinator()) {
        return source_.handle_request(request, std::move(answered));
    }
    if (to == site_.core.options().self) {
        start_or_stop_coordinator();
        return coordinator_ ? coordinator_->handle_request(request, std::move(answered))
                            : answered(fail("the control group is changing its leader: try again"));
    }
    if (!site_.model().nodes.contains(to) || !site_.core.hears(to)) {
        return answered(fail(node::group_text(request.set) + " has no leader that answers"));
    }
    request.forwarded = true;
    site_.control.calls().call(
        to, std::string(kMethod), encode(request), limit_ms,
        [name = node::name_of(site_.model(), to), answered = std::move(answered)](
            bool ok, std::string_view body) mutable {
            if (ok) {
                answered(std::string(body));
            } else {
                answered(fail(body.empty() ? name + " does not answer" : std::string(body)));
            }
        });
}

void Campus::start_or_stop_coordinator() {
    const node::ControlGroup& group = site_.control.group();
    const Term term = group.serving() ? group.replica()->term() : Term{};
    if (std::exchange(term_, term) != term) {
        coordinator_.reset();
    }
    if (term && !coordinator_) {
        coordinator_.emplace(site_);
        logged_state_ = site_.campus();
    }
}

void Campus::on_tick() {
    source_.tick();
    start_or_stop_coordinator();
    if (!coordinator_) {
        return;
    }
    coordinator_->tick();
    if (logged_state_.revision != site_.campus().revision) {
        const std::string line = role_change_log_line(logged_state_, site_.campus());
        logged_state_ = site_.campus();
        if (!line.empty()) {
            site_.ports.note(line);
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
