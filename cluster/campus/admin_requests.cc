#include "cluster/campus/admin_requests.h"

#include <algorithm>
#include <memory>
#include <utility>

#include <absl/strings/str_join.h>

#include "cluster/campus/roles.h"
#include "cluster/control/campus.h"

namespace causeway::campus {
namespace {

constexpr MonoMs kAdminCallTimeoutMs = 5'000;

// Answers a request exactly once. The destructor answers with a failure if nobody else has.
class PendingAnswer {
public:
    explicit PendingAnswer(AnswerCallback answered) : answered_(std::move(answered)) {}
    ~PendingAnswer() { (*this)(fail("the control group has lost its leader: try again")); }
    PendingAnswer(const PendingAnswer&) = delete;
    PendingAnswer& operator=(const PendingAnswer&) = delete;

    void operator()(Result<std::string> answer) {
        if (answered_) {
            std::exchange(answered_, nullptr)(std::move(answer));
        }
    }
    [[nodiscard]] bool open() const { return static_cast<bool>(answered_); }

private:
    AnswerCallback answered_;
};

CampusStateProposer::Done answer_when_done(AnswerCallback answered) {
    return [answered = std::move(answered)](const Result<>& done) mutable {
        answered(done.map([] { return std::string(); }));
    };
}

}  // namespace

void AdminRequests::handle_request(const Request& request, AnswerCallback answered) {
    if (request.kind == RequestKind::kStatus) {
        answered(encode(status()));
    } else if (request.kind == RequestKind::kFollow) {
        start_following(request.may_discard_or_is_first_page, std::move(answered));
    } else if (request.kind == RequestKind::kSwitch) {
        switch_over(request, std::move(answered));
    } else if (request.kind == RequestKind::kPromote) {
        promote_by_force(std::move(answered));
    } else if (request.kind == RequestKind::kLeave) {
        end_pairing(std::move(answered));
    } else {
        export_tail_page(request, std::move(answered));
    }
}

Status AdminRequests::status() const {
    Status status = status_of_both_campuses_();
    status.promotion_obstacles = promotion_obstacles(
        context_.campus(), status, set_order_sender_.describe_set_accepting_no_orders());
    status.switch_obstacles = switch_obstacles(context_.model(), status);
    status.warnings = operator_warnings(context_.campus(), status);
    return status;
}

void AdminRequests::start_following(bool may_discard, AnswerCallback answered) {
    const Role role = context_.campus().role;
    const auto promise = std::make_shared<PendingAnswer>(std::move(answered));
    if (role == Role::kFirst || role == Role::kPromoting) {
        return (*promise)(fail("this campus serves, and " + context_.campus().other +
                               " is its second: to turn that, run `causeway campus switch`"));
    }
    if (role != Role::kAlone && !may_discard) {
        return (*promise)(fail(
            role == Role::kSecond
                ? "this campus follows already; with --discard it gives up its copy for a new one"
                : "this campus holds what the other one lacks: save that with `causeway campus "
                  "export`, and then add --discard"));
    }
    const auto pair = callback_guard_([this, promise] {
        Heartbeat own = status_of_both_campuses_().own;
        own.requested_action = Heartbeat::RequestedAction::kPair;
        context_.ports.call_other_campus(
            {.kind = RequestKind::kHeartbeat, .encoded_heartbeat_or_order = encode(own)},
            callback_guard_([this, promise](const Result<std::string>& answer) {
                const Result<Heartbeat> first = decode_answer<Heartbeat>(answer);
                if (!first) {
                    return (*promise)(tl::unexpected(first.error()));
                }
                state_proposer_.enqueue_change(
                    [&context = context_, heartbeat = *first](control::Campus& campus) {
                        return begin_following(heartbeat, context.model(),
                                               context.random.next() | 1U, campus);
                    },
                    answer_when_done(
                        [promise](Result<std::string> done) { (*promise)(std::move(done)); }));
            }));
    });
    const std::vector<GroupId> sets =
        may_discard ? std::vector<GroupId>() : context_.model().slots.sets();
    const auto missing = std::make_shared<std::size_t>(sets.size() + 1);
    auto on_answer = [promise, missing, then = pair,
                      name = context_.options.name](const Result<std::string>& holds) mutable {
        if (!holds || !holds->empty()) {
            (*promise)(holds ? fail(name +
                                    " holds sessions, devices or messages, which would be "
                                    "lost: add --discard if it is the campus that is to follow")
                             : holds);
        } else if (--*missing == 0 && promise->open()) {
            then();
        }
    };
    for (const GroupId set : sets) {
        context_.send_to_node({.kind = RequestKind::kHoldsData,
                               .target_node = context_.core.leader_of(set).node,
                               .set = set},
                              kAdminCallTimeoutMs, on_answer);
    }
    on_answer(std::string());
}

void AdminRequests::switch_over(const Request& request, AnswerCallback answered) {
    if (const auto reasons = switch_obstacles(context_.model(), status_of_both_campuses_());
        !reasons.empty()) {
        answered(fail(absl::StrJoin(reasons, "; ")));
    } else if (context_.campus().role == Role::kSecond && request.era == 0) {
        context_.ports.call_other_campus(
            {.kind = RequestKind::kSwitch, .era = context_.campus().follows}, std::move(answered));
    } else {
        state_proposer_.enqueue_change(
            [&context = context_, era = request.era](control::Campus& own) -> Result<> {
                if (own.role != Role::kFirst || (era != 0 && era != own.era) ||
                    control::is_growing(context.model())) {
                    return fail("the campus has changed meanwhile: see `causeway campus status`");
                }
                own.grace_ms = context.options.session_grace_ms;
                seal(control::SealCause::kSwitch, own);
                return {};
            },
            answer_when_done(std::move(answered)));
    }
}

void AdminRequests::promote_by_force(AnswerCallback answered) {
    const Status known = status_of_both_campuses_();
    const bool gives_cuts =
        last_cut_received_at_ != 0 && context_.now() - last_cut_received_at_ <= kHeartbeatTimeoutMs;
    const auto reasons = forced_promotion_obstacles(
        context_.campus(), known, set_order_sender_.describe_set_accepting_no_orders(), gives_cuts);
    if (!reasons.empty()) {
        answered(fail(absl::StrJoin(reasons, "; ")));
        return;
    }
    state_proposer_.enqueue_change(
        [&context = context_, cut = known.own.offered_or_held_cut](control::Campus& own) {
            if (own.role == Role::kSecond || is_fully_sealed(own)) {
                own.cut = cuts_end_at_same_entries(own.cut, cut) ? cut : own.cut;
                own.grace_ms = context.options.session_grace_ms;
                promote(true, context.random.next() | 1U, own);
            }
            return Result<>();
        },
        answer_when_done(std::move(answered)));
}

void AdminRequests::end_pairing(AnswerCallback answered) {
    state_proposer_.enqueue_change(
        [](control::Campus& own) -> Result<> {
            if (!control::serves(own)) {
                return fail("only the campus that serves can let the other one go");
            }
            own.role = Role::kAlone;
            return {};
        },
        answer_when_done(std::move(answered)));
}

// If the other campus was promoted from its own sealed state, it lacks all entries of this era.
void AdminRequests::export_tail_page(const Request& request, AnswerCallback answered) {
    const control::Campus& own = context_.campus();
    if (!is_superseded(own.role, own.cause) || !is_fully_sealed(own)) {
        answered(
            fail("there is something to export only in a campus that has sealed itself after "
                 "the other one was promoted: see `causeway campus status`"));
        return;
    }
    const auto set =
        std::ranges::lower_bound(own.cut.sets, request.set, {}, &control::SetInCut::set);
    if (set == own.cut.sets.end()) {
        answered(encode(TailPage{}));
        return;
    }
    const control::SetInCut* theirs = control::find_set(own.origin, set->set);
    Index after = request.after_index;
    if (!after && theirs != nullptr) {
        after = own.origin.campus == own.cut.campus ? theirs->index : set->base;
    }
    context_.send_to_node({.kind = RequestKind::kTail,
                           .target_node = node_with_sealed_log(context_, *set),
                           .set = set->set,
                           .after_index = after,
                           .last_index = set->index,
                           .may_discard_or_is_first_page = !request.after_index},
                          kAdminCallTimeoutMs, std::move(answered));
}

}  // namespace causeway::campus
