#include "cluster/campus/admin_requests.h"

#include <algorithm>
#include <utility>

#include <absl/strings/str_join.h>

#include "cluster/campus/roles.h"
#include "cluster/control/campus.h"

namespace causeway::campus {
namespace {

constexpr MonoMs kAdminCallMs = 5'000;

// Answers a request exactly once. The destructor answers with a failure if nobody else has.
class PendingAnswer {
public:
    explicit PendingAnswer(Answered answered) : answered_(std::move(answered)) {}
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
    Answered answered_;
};

StateChanges::Done answer_when_done(Answered answered) {
    return [answered = std::move(answered)](const Result<>& done) mutable {
        answered(done.map([] { return std::string(); }));
    };
}

}  // namespace

void AdminRequests::handle_request(const Request& request, Answered answered) {
    if (request.step == Step::kStatus) {
        answered(encode(status()));
    } else if (request.step == Step::kFollow) {
        start_following(request.confirmed, std::move(answered));
    } else if (request.step == Step::kSwitch) {
        switch_over(request, std::move(answered));
    } else if (request.step == Step::kPromote) {
        promote_by_force(std::move(answered));
    } else if (request.step == Step::kLeave) {
        end_pairing(std::move(answered));
    } else {
        export_page(request, std::move(answered));
    }
}

Status AdminRequests::status() const {
    Status status = describe_();
    status.promotion_obstacles =
        promotion_obstacles(site_.campus(), status, orders_.stuck_set_text());
    status.switch_obstacles = switch_obstacles(site_.model(), status);
    status.remarks = operator_warnings(site_.campus(), status);
    return status;
}

void AdminRequests::start_following(bool confirmed, Answered answered) {
    const Role role = site_.campus().role;
    const auto promise = std::make_shared<PendingAnswer>(std::move(answered));
    if (role == Role::kFirst || role == Role::kPromoting) {
        return (*promise)(fail("this campus serves, and " + site_.campus().other +
                               " is its second: to turn that, run `causeway campus switch`"));
    }
    if (role != Role::kAlone && !confirmed) {
        return (*promise)(fail(
            role == Role::kSecond
                ? "this campus follows already; with --discard it gives up its copy for a new one"
                : "this campus holds what the other one lacks: save that with `causeway campus "
                  "export`, and then add --discard"));
    }
    const auto pair = guard_([this, promise] {
        Heartbeat own = describe_().own;
        own.intent = Heartbeat::Intent::kPair;
        site_.ports.call_other_campus(
            {.step = Step::kHeartbeat, .bytes = encode(own)},
            guard_([this, promise](const Result<std::string>& answer) {
                const Result<Heartbeat> first = decoded<Heartbeat>(answer);
                if (!first) {
                    return (*promise)(tl::unexpected(first.error()));
                }
                changes_.add(
                    [&site = site_, heartbeat = *first](control::Campus& campus) {
                        return begin_following(heartbeat, site.model(), site.random.next() | 1U,
                                               campus);
                    },
                    answer_when_done(
                        [promise](Result<std::string> done) { (*promise)(std::move(done)); }));
            }));
    });
    const std::vector<GroupId> sets =
        confirmed ? std::vector<GroupId>() : site_.model().slots.sets();
    const auto missing = std::make_shared<std::size_t>(sets.size() + 1);
    auto on_answer = [promise, missing, then = pair,
                      name = site_.options.name](const Result<std::string>& holds) mutable {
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
        site_.ask({.step = Step::kHoldsData, .node = site_.core.leader_of(set).node, .set = set},
                  kAdminCallMs, on_answer);
    }
    on_answer(std::string());
}

void AdminRequests::switch_over(const Request& request, Answered answered) {
    if (const auto reasons = switch_obstacles(site_.model(), describe_()); !reasons.empty()) {
        answered(fail(absl::StrJoin(reasons, "; ")));
    } else if (site_.campus().role == Role::kSecond && request.era == 0) {
        site_.ports.call_other_campus({.step = Step::kSwitch, .era = site_.campus().follows},
                                      std::move(answered));
    } else {
        changes_.add(
            [&site = site_, era = request.era](control::Campus& own) -> Result<> {
                if (own.role != Role::kFirst || (era != 0 && era != own.era) ||
                    control::is_growing(site.model())) {
                    return fail("the campus has changed meanwhile: see `causeway campus status`");
                }
                own.grace_ms = site.options.grace_ms;
                seal(control::SealCause::kSwitch, own);
                return {};
            },
            answer_when_done(std::move(answered)));
    }
}

void AdminRequests::promote_by_force(Answered answered) {
    const Status known = describe_();
    const bool gives_cuts = last_cut_at_ != 0 && site_.now() - last_cut_at_ <= kAliveWithinMs;
    const auto reasons =
        forced_promotion_obstacles(site_.campus(), known, orders_.stuck_set_text(), gives_cuts);
    if (!reasons.empty()) {
        answered(fail(absl::StrJoin(reasons, "; ")));
        return;
    }
    changes_.add(
        [&site = site_, cut = known.own.cut](control::Campus& own) {
            if (own.role == Role::kSecond || is_fully_sealed(own)) {
                own.cut = is_same_instant(own.cut, cut) ? cut : own.cut;
                own.grace_ms = site.options.grace_ms;
                promote(true, site.random.next() | 1U, own);
            }
            return Result<>();
        },
        answer_when_done(std::move(answered)));
}

void AdminRequests::end_pairing(Answered answered) {
    changes_.add(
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
void AdminRequests::export_page(const Request& request, Answered answered) {
    const control::Campus& own = site_.campus();
    if (!is_superseded(own.role, own.cause) || !is_fully_sealed(own)) {
        answered(
            fail("there is something to export only in a campus that has sealed itself after "
                 "the other one was promoted: see `causeway campus status`"));
        return;
    }
    const auto set =
        std::ranges::lower_bound(own.cut.sets, request.set, {}, &control::SetInCut::set);
    if (set == own.cut.sets.end()) {
        answered(encode(Tail{}));
        return;
    }
    const control::SetInCut* theirs = control::find_set(own.origin, set->set);
    Index after = request.after;
    if (!after && theirs != nullptr) {
        after = own.origin.campus == own.cut.campus ? theirs->index : set->base;
    }
    site_.ask({.step = Step::kTail,
               .node = node_with_sealed_log(site_, *set),
               .set = set->set,
               .after = after,
               .upto = set->index,
               .confirmed = !request.after},
              kAdminCallMs, std::move(answered));
}

}  // namespace causeway::campus
