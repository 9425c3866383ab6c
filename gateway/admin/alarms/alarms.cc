#include "gateway/admin/alarms/alarms.h"

#include <algorithm>
#include <optional>
#include <utility>

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>
#include <absl/strings/str_split.h>

#include "cluster/node/node.h"
#include "core/io/timer.h"
#include "gateway/admin/alarms/descriptions.h"
#include "gateway/admin/alarms/forms.h"
#include "gateway/admin/alarms/judge.h"
#include "gateway/admin/alarms/node_watcher.h"
#include "gateway/admin/alarms/silences_api.h"
#include "gateway/admin/api/nodes/questions.h"
#include "gateway/http/error.h"
#include "gateway/http/json_body.h"
#include "gateway/http/routes.h"

namespace causeway::alarms {
namespace {

constexpr const char* kQuestion = "alarms";
constexpr const char* kDocumentKind = "alarms";
constexpr const char* kDocumentName = "book";
constexpr MonoMs kAfterRefusalMs = 60'000;  // a write that is refused is an entry too

}  // namespace

class Alarms::Keeper {
public:
    Keeper(const Parts& parts, const Options& options, Sources sources, Log log);

    [[nodiscard]] std::string metrics() const {
        return metrics_of(shown, note.empty(), silences()) + watcher_.metrics();
    }

    Book shown;
    std::string note;  // why `shown` is not the replicated book; empty: it is

private:
    void answer(io::HttpResponder responder) const;
    [[nodiscard]] Silences silences() const {
        return documents_ ? silences_in(*documents_, parts_.node.clock().wall_ms()) : Silences();
    }
    [[nodiscard]] Round new_round() const;
    void look();
    void on_sight(const node::Vitals& vitals, Sight sight);
    void on_sights(const std::vector<api::NodeSays>& said);
    void on_documents(const control::Documents& documents);
    void announce();
    void show();
    void tell_log();

    Parts parts_;
    Log log_;
    NodeWatcher watcher_;
    io::Timer timer_;
    std::optional<Sight> sight_;
    Judge own_judge_;
    Book own_;  // by what this node sees alone
    Judge judge_;
    node::Node::SharedDocuments documents_;
    Book stored_;
    Clearing clearing_;  // as the keeper of the book said with its last question
    std::uint64_t stored_revision_ = 0;
    std::shared_ptr<const std::vector<node::AlarmAnnouncement>> announcements_;
    bool in_round_ = false;  // it asks the nodes, or writes
    MonoMs write_from_ = 0;
    std::string cut_off_;    // why nobody keeps the book
    std::string unwritten_;  // why this node's last write failed
    std::map<std::string, Severity> logged_;
};

Alarms::Keeper::Keeper(const Parts& parts, const Options& options, Sources sources, Log log)
    : parts_(parts),
      log_(std::move(log)),
      watcher_(
          parts, options, std::move(sources),
          [this](const node::Vitals& vitals, Sight sight) { on_sight(vitals, std::move(sight)); }),
      timer_(parts.loop, [this] { look(); }),
      own_judge_(options),
      judge_(options) {
    parts.routes.describe(kAlarmDescriptions);
    parts.routes.add("reference/monitoring-api.md",
                     {{"GET /v1/alarms?limit", api::kReader, api::by(this, &Keeper::answer),
                       "List alarms", "{alarms!:[{}] silences:[{}]}"}});
    add_silence_routes(parts, shown);
    parts.questions.add(kQuestion, [this](std::string_view clearing, api::Questions::Reply reply) {
        clearing_ = absl::StrSplit(std::string(clearing), '\n', absl::SkipEmpty());
        reply(sight_ ? text_of(*sight_) : "{}");
    });
    parts.node.watch_documents(parts.loop, [this](const node::Node::SharedDocuments& documents) {
        documents_ = documents;
        on_documents(*documents);
    });
    timer_.start(std::min<MonoMs>(options.interval_ms, 1'000), options.interval_ms);
}

void Alarms::Keeper::answer(io::HttpResponder responder) const {
    responder.respond(api::json_answer(
        listing_of(shown, note, note.empty() ? clearing_ : own_judge_.clearing(), silences())));
}

Round Alarms::Keeper::new_round() const {
    Round round;
    round.now = parts_.loop.now_ms();
    round.wall_ms = parts_.node.clock().wall_ms();
    return round;
}

void Alarms::Keeper::look() {
    std::vector<std::string> watched;
    for (const Book* book : {&stored_, &own_}) {
        for (const auto& [id, alarm] : book->raised) {
            if (alarm.kind == Kind::kQueueOld || alarm.kind == Kind::kQueueFull ||
                alarm.kind == Kind::kDeadLetters || alarm.kind == Kind::kParked) {
                watched.push_back(alarm.subject);
            }
        }
    }
    watcher_.look(watched);
    announce();  // this node may have become the one who does
}

void Alarms::Keeper::on_sight(const node::Vitals& vitals, Sight sight) {
    Round round = new_round();
    round.findings = sight.findings;
    find_losses(sight.losses, round.findings);
    sight_ = std::move(sight);
    own_ = own_judge_.next(own_, round);
    const NodeId leader = vitals.groups.at(control::kControlGroup).leader;
    cut_off_.clear();
    if (!leader || vitals.members.empty()) {
        cut_off_ = "This node reaches no leader of the control group";
    }
    if (leader != vitals.self || !cut_off_.empty()) {
        unwritten_.clear();
        judge_.stand_by(round);
    } else if (!std::exchange(in_round_, true)) {
        parts_.questions.ask_all(
            kQuestion, absl::StrJoin(judge_.clearing(), "\n"),
            [this](const std::vector<api::NodeSays>& said) { on_sights(said); });
    }
    show();
}

void Alarms::Keeper::on_sights(const std::vector<api::NodeSays>& said) {
    Round round = new_round();
    std::set<std::uint64_t> sets;
    LossesBySet losses;  // A set that has just changed its leader may be reported twice.
    for (const api::NodeSays& one : said) {
        if (const std::optional<Sight> sight = one.text ? sight_of(*one.text) : std::nullopt) {
            round.findings.insert(round.findings.end(), sight->findings.begin(),
                                  sight->findings.end());
            sets.insert(sight->sets.begin(), sight->sets.end());
            losses.insert(sight->losses.begin(), sight->losses.end());
        } else {
            round.silent.insert(one.node);
        }
    }
    find_losses(losses, round.findings);
    name_owners(watcher_.usage(), round.findings);
    round.all_sets = !sets.empty() && sets.size() == parts_.node.sets().size();
    round.devices_counted = watcher_.usage().certificates.has_value();
    const Book next = judge_.next(stored_, round);
    if (next == stored_) {
        unwritten_.clear();
    }
    in_round_ = next != stored_ && round.now >= write_from_;
    if (!in_round_) {
        return;
    }
    // With the revision, a former leader cannot undo what its successor has written.
    parts_.node.propose(
        parts_.loop,
        control::PutDocument{kDocumentKind, kDocumentName, stored_revision_, text_of(next)},
        [this](const node::Answer& written) {
            in_round_ = false;
            const bool failed = !written.ok && written.outcome.code != control::Code::kStale;
            unwritten_ = failed ? "The alarms cannot be stored (" + written.message + ")" : "";
            write_from_ = failed && written.known ? parts_.loop.now_ms() + kAfterRefusalMs : 0;
        });
}

void Alarms::Keeper::on_documents(const control::Documents& documents) {
    const auto found = documents.find({kDocumentKind, kDocumentName});
    if (found == documents.end() || found->second.revision == stored_revision_) {
        return;
    }
    stored_revision_ = found->second.revision;
    stored_ = book_of(found->second.text);
    announcements_ = std::make_shared<std::vector<node::AlarmAnnouncement>>(
        announcements_of(stored_, silences()));
    announce();
    show();
}

void Alarms::Keeper::announce() {
    if (announcements_) {
        parts_.node.announce(announcements_);
    }
}

void Alarms::Keeper::show() {
    note = cut_off_.empty() ? unwritten_ : cut_off_;
    shown = note.empty() ? stored_ : together(stored_, own_);
    if (!note.empty()) {
        note += ". The list has what this node sees itself, and what was replicated before.";
    }
    tell_log();
}

void Alarms::Keeper::tell_log() {
    for (const auto& [id, alarm] : shown.raised) {
        if (std::exchange(logged_[id], alarm.severity) != alarm.severity) {
            log_(true, absl::StrCat("alarm raised: ", id, " (",
                                    std::string(name_of(alarm.severity)), "): ", alarm.cause));
        }
    }
    for (auto at = logged_.begin(); at != logged_.end();) {
        // One of its own may be on the way into the book.
        if (shown.raised.contains(at->first) || own_.raised.contains(at->first)) {
            ++at;
        } else {
            log_(false, "alarm cleared: " + at->first);
            at = logged_.erase(at);
        }
    }
}

Alarms::Alarms(const Parts& parts, const Options& options, Sources sources, Log log)
    : keeper_(std::make_unique<Keeper>(parts, options, std::move(sources), std::move(log))) {}

Alarms::~Alarms() = default;

std::string Alarms::metrics() const { return keeper_->metrics(); }

}  // namespace causeway::alarms
