#include "gateway/admin/sealing/keeper.h"

#include <algorithm>
#include <utility>

#include <absl/strings/numbers.h>
#include <absl/strings/str_join.h>
#include <absl/strings/str_split.h>

#include "cluster/members/sealed_control.h"
#include "cluster/members/vitals.h"
#include "gateway/admin/sealing/descriptions.h"
#include "gateway/http/json_body.h"

namespace causeway::sealing {
namespace {

constexpr const char* kSealingQuestion = "sealing";

api::Json status_json(const keyring::Agreement& agreement, const std::vector<NodeReport>& nodes) {
    Progress progress = progress_of(agreement, nodes);
    api::Json listed = api::Json::array();
    for (const NodeReport& node : nodes) {
        listed.push_back({{"name", node.name},
                          {"answers", node.answers},
                          {"keys", node.keys},
                          {"leftovers", node.leftovers}});
        if (progress.state == State::kSealing) {
            progress.waits.insert(progress.waits.end(), node.steps.begin(), node.steps.end());
        }
    }
    return {{"state", name_of(progress.state)},
            {"key", agreement.ids.empty() ? api::Json() : api::Json(agreement.key())},
            {"needed_keys", agreement.ids},
            {"waits", progress.waits},
            {"nodes", listed}};
}

}  // namespace

Keeper::Keeper(Parts parts)
    : parts_(std::move(parts)),
      sweep_(parts_.loop, parts_.node),
      timer_(parts_.loop, [this] { look(); }),
      started_at_(parts_.node.clock().mono_ms()) {
    parts_.questions.add(kSealingQuestion, std::bind_front(&Keeper::answer, this));
    parts_.routes.describe(kSealingDescriptions);
    parts_.routes.add("reference/access-api.md",
                      {{"GET /v1/sealing", api::kReader, api::by(this, &Keeper::show),
                        "Show the state of sealing",
                        "{state! key:text? nodes!:[{name! answers!:bool}] waits!:[text]}"}});
    timer_.start(0);
}

State Keeper::own_state() const {
    const std::vector<std::string> given = parts_.node.keys().given();
    return state_of(parts_.node.keys().agreement(), given.empty() ? "" : given.front());
}

std::string Keeper::metrics() const {
    std::string text =
        "# HELP causeway_sealing_state 1 for the state of the sealing of secrets that this node "
        "sees\n"
        "# TYPE causeway_sealing_state gauge\n";
    const State own = own_state();
    for (const State state : {State::kOff, State::kWaiting, State::kSealing, State::kSealed}) {
        text.append("causeway_sealing_state{state=\"").append(name_of(state));
        text.append(state == own ? "\"} 1\n" : "\"} 0\n");
    }
    return text +
           "# HELP causeway_sealing_rewritten_total Stored values that this node has sealed anew\n"
           "# TYPE causeway_sealing_rewritten_total counter\n"
           "causeway_sealing_rewritten_total " +
           std::to_string(sweep_.rewritten()) + "\n";
}

// --- on every node -----------------------------------------------------------------------------

void Keeper::follow_agreement() {
    const keyring::Agreement before = std::exchange(followed_, parts_.node.keys().agreement());
    if (followed_.key() != before.key()) {
        parts_.seal_own_copies();
    }
    if (followed_ != before) {
        told_.clear();
        parts_.note(followed_.finished ? "all secrets are sealed with key " + followed_.key()
                                       : "new secrets are sealed with key " + followed_.key() +
                                             ", and those that are stored will follow");
    }
}

void Keeper::answer(std::string_view details, api::Questions::Reply reply) {
    follow_agreement();
    NodeReport own;
    own.keys = parts_.node.keys().given();
    own.seals_with = followed_.key();
    own.steps = round_.steps;
    own.leftovers = parts_.leftovers();
    std::vector<std::uint64_t> upto;
    const std::vector<std::string> words = absl::StrSplit(std::string(details), ' ');
    for (const std::string& word : words) {
        if (std::uint64_t index = 0; absl::SimpleAtoi(word, &index)) {
            upto.push_back(index);
        }
    }
    if (upto.empty()) {
        reply(to_text(own));
        return;
    }
    parts_.node.scrub(parts_.loop, std::move(upto),
                      [own, reply = std::move(reply)](std::string waits) mutable {
                          own.scrubbed = waits.empty();
                          own.scrub_waits = std::move(waits);
                          reply(to_text(own));
                      });
}

void Keeper::ask(const std::vector<std::uint64_t>& scrub_upto,
                 absl::AnyInvocable<void(Reports)> take) {
    parts_.questions.ask_all(
        kSealingQuestion, absl::StrJoin(scrub_upto, " "),
        [take = std::move(take)](const std::vector<api::NodeSays>& said) mutable {
            Reports nodes;
            for (const api::NodeSays& one : said) {
                nodes.push_back(report_of(one.node, one.text));
            }
            std::ranges::sort(nodes, {}, &NodeReport::name);
            take(std::move(nodes));
        });
}

void Keeper::show(io::HttpResponder responder) {
    ask({}, [this, responder = std::move(responder)](const Reports& nodes) mutable {
        responder.respond(api::ok(status_json(parts_.node.keys().agreement(), nodes)));
    });
}

// --- on the leader -----------------------------------------------------------------------------

void Keeper::rest() {
    constexpr MonoMs kLookMs = 500;
    timer_.start(kLookMs);
}

void Keeper::look() {
    follow_agreement();
    if (own_state() == State::kOff || own_state() == State::kSealed) {
        round_ = {};
        rest();
        return;
    }
    parts_.node.vitals(parts_.loop, [this](const node::Vitals& vitals) {
        // A new hub looks often, so that it has agreed before it is given its first secret.
        constexpr MonoMs kYoungMs = 10'000;
        constexpr MonoMs kSoonMs = 10;
        if (vitals.members.empty() ||
            vitals.groups.at(control::kControlGroup).leader != vitals.self) {
            round_ = {};
            const bool young = parts_.node.clock().mono_ms() - started_at_ < kYoungMs;
            young&& vitals.members.empty() ? timer_.start(kSoonMs) : rest();
            return;
        }
        ask(round_.scrub_upto, [this](Reports nodes) {
            parts_.node.stored_view(
                parts_.loop, [this, nodes = std::move(nodes)](const node::ClusterView& view) {
                    nodes.size() == view.model.nodes.size() ? lead(view.model, nodes) : rest();
                });
        });
    });
}

void Keeper::lead(const control::Model& stored, const Reports& nodes) {
    const keyring::Agreement agreement = node::key_agreement_in(stored);
    const Progress progress = progress_of(agreement, nodes);
    tell(progress.waits);
    if (progress.next) {
        agree(stored, *progress.next);
        return;
    }
    if (round_.agreement != agreement) {
        round_ = {agreement, {}, {}, {}};
    }
    const bool all_follow = std::ranges::all_of(
        nodes, [&agreement](const NodeReport& node) { return node.seals_with == agreement.key(); });
    if (agreement.ids.empty() || agreement.finished || !all_follow) {
        rest();
        return;
    }
    if (!round_.scrub_upto.empty()) {
        round_.steps.clear();
        for (const NodeReport& node : nodes) {
            if (!node.scrubbed) {
                round_.steps.push_back("node " + node.name +
                                       " erases the earlier bytes: " + node.scrub_waits);
            }
        }
        if (!round_.steps.empty()) {
            rest();
            return;
        }
    }
    if (round_.steps.empty()) {
        round_.steps = {"the stored values are being read, and sealed where they are not"};
    }
    sweep_.start(stored, [this, stored](const Swept& swept) { on_swept(stored, swept); });
}

// A replica that has moved during the scrub may have got earlier entries from its leader.
void Keeper::on_swept(const control::Model& stored, const Swept& swept) {
    // The child of a split has the highest id. Its log is scrubbed only once a sweep has read it.
    const bool all =
        !stored.groups.empty() && stored.groups.rbegin()->first.value() < round_.scrub_upto.size();
    if (swept.clean() && all && round_.groups == stored.groups) {
        agree(stored, {{round_.agreement.key()}, true});
        return;
    }
    round_.scrub_upto = swept.clean() ? swept.indexes : std::vector<std::uint64_t>();
    round_.groups = stored.groups;
    round_.steps.clear();
    if (!swept.fault.empty()) {
        // A pass that is refused fills the log with what it has tried.
        constexpr MonoMs kAfterFaultMs = 5'000;
        round_.steps = {swept.fault};
        tell(round_.steps);
        timer_.start(kAfterFaultMs);
        return;
    }
    rest();
}

void Keeper::agree(const control::Model& stored, const keyring::Agreement& agreement) {
    parts_.node.propose(parts_.loop, node::put_key_agreement_command(stored, agreement),
                        [this](const node::Answer& answer) {
                            if (answer.ok) {
                                round_ = {};
                            } else {
                                tell({"the agreement on the key is not stored: " + answer.message});
                            }
                            rest();
                        });
}

// Each line is logged once, until the agreement changes.
void Keeper::tell(const std::vector<std::string>& waits) {
    for (const std::string& line : waits) {
        if (std::ranges::find(told_, line) == told_.end()) {
            parts_.note("waiting: " + line);
            told_.push_back(line);
        }
    }
}

}  // namespace causeway::sealing
