#include "gateway/admin/erasure/scrubber.h"

#include <algorithm>
#include <utility>

#include <absl/strings/str_split.h>

#include "core/base/concat.h"
#include "core/base/digits.h"
#include "core/base/gather.h"
#include "core/crypto/crypto.h"
#include "gateway/admin/erasure/descriptions.h"
#include "gateway/http/json_body.h"

namespace causeway::erasure {
namespace {

constexpr const char* kWantedKind = "erasure";
// It has the due date, a random number, and the last erasure whose date had passed by then.
constexpr const char* kWantedName = "wanted";
constexpr const char* kScrubbedKind = "scrubbed";  // named after a node; has an erasure's number
constexpr const char* kScrubQuestion = "erasure";
// Sets tell each other of ended subscriptions, and rules get events, a moment after an erasure.
constexpr MonoMs kSettleMs = 5'000;

struct StoredNumber {
    std::uint64_t revision = 0;  // 0: there is no such document
    std::uint64_t value = 0;
    std::uint64_t overdue = 0;  // of kWantedName
};

StoredNumber number_in(const registry::Directory& directory, const char* kind,
                       const std::string& name) {
    const auto documents = directory.documents();
    if (documents == nullptr || !documents->contains({kind, name})) {
        return {};
    }
    const control::Document& document = documents->at({kind, name});
    std::vector<std::string> words = absl::StrSplit(document.text, ' ');
    words.resize(3);
    return {document.revision, whole_number<std::uint64_t>(words[0]).value_or(0),
            whole_number<std::uint64_t>(words[2]).value_or(0)};
}

}  // namespace

Scrubber::Scrubber(Parts parts)
    : parts_(std::move(parts)), timer_(parts_.loop, [this] { look(); }) {
    parts_.questions.add(kScrubQuestion, [this](std::string_view, api::Questions::Reply reply) {
        reply(api::compact_json({{"waits", waits_}}));
    });
    parts_.routes.describe(kScrubDescriptions);
    parts_.routes.add("reference/device-api.md",
                      {{"GET /v1/erasure", api::kReader, api::by(this, &Scrubber::show),
                        "Show whether erased bytes are gone",
                        "{erasure!:int scrubbed!:int due_ms:int "
                        "nodes!:[{name! answers!:bool scrubbed!:int waits}]}"}});
    timer_.start(0);
}

void Scrubber::ask_all_nodes(bool at_once, Asked done) {
    const std::uint64_t now_ms = parts_.node.clock().wall_ms();
    const StoredNumber wanted = number_in(parts_.directory, kWantedKind, kWantedName);
    const bool waits = wanted.value > now_ms;
    const std::uint64_t latest_ms = now_ms + (at_once ? kSettleMs : kScrubDelayMs);
    const std::uint64_t due_ms = waits ? std::min(wanted.value, latest_ms) : latest_ms;
    parts_.node.propose(parts_.loop,
                        control::PutDocument{kWantedKind, kWantedName, control::kAnyDocument,
                                             concat(due_ms, " ", crypto::random_number(), " ",
                                                    waits ? wanted.overdue : wanted.revision)},
                        [due_ms, told = std::move(done)](const node::Answer& answer) mutable {
                            told(answer, due_ms);
                        });
}

void Scrubber::rest(std::string waits, MonoMs for_ms) {
    waits_ = std::move(waits);
    timer_.start(for_ms);
}

void Scrubber::look() {
    const StoredNumber wanted = number_in(parts_.directory, kWantedKind, kWantedName);
    const std::uint64_t stored =
        number_in(parts_.directory, kScrubbedKind, parts_.questions.node_name()).value;
    const MonoMs now = parts_.loop.now_ms();
    const std::uint64_t covered = std::max({stored, scrubbed_, round_ ? round_->erasure : 0});
    if (wanted.revision > covered) {
        // A later erasure must not put off what this node has missed while it was down.
        const std::uint64_t due_ms = wanted.overdue > covered ? 0 : wanted.value;
        const std::uint64_t now_ms = parts_.node.clock().wall_ms();
        const MonoMs at = now + std::clamp(due_ms, now_ms, now_ms + kScrubDelayMs) - now_ms;
        due_at_ = due_at_ == 0 ? at : std::min(due_at_, at);
    }
    if (round_) {
        round_->indexes.empty() ? read_indexes() : scrub();
    } else if (due_at_ != 0 && due_at_ <= now) {
        due_at_ = 0;
        round_ = Round{wanted.revision, {}};
        parts_.note("this node begins to remove the bytes of erased devices from its files");
        rest("it is about to begin", kSettleMs);
    } else if (scrubbed_ > stored) {
        store_progress();
    } else {
        rest(due_at_ == 0 ? "" : "it is not due yet");
    }
}

// A replica that lags must not count as scrubbed, so the indexes are those of the leaders.
void Scrubber::read_indexes() {
    if (!submitter_) {
        submitter_ = parts_.node.link(parts_.loop, *this);
        hook_ = parts_.loop.at_turn_end([this] { submitter_->flush(); });
    }
    struct Indexes {
        std::vector<std::uint64_t> by_set;
        GroupId silent;
    };
    const std::vector<GroupId> sets = submitter_->sets();
    const auto all = gather<Indexes>(sets.size(), [this, count = sets.size()](Indexes read) {
        if (read.silent) {
            rest(concat("set ", read.silent.value(), " does not answer"));
            return;
        }
        if (count == submitter_->sets().size()) {  // Else a split has made a further one.
            round_->indexes = std::move(read.by_set);
        }
        rest(waits_, 0);
    });
    all->whole.by_set.resize(sets.back().value() + 1);
    for (const GroupId set : sets) {
        submitter_->records()->read(set, {}, [all, set](const RecordsFound* found) {
            if (found == nullptr) {
                all->whole.silent = set;
            } else {
                all->whole.by_set[set.value()] = found->index.value();
            }
            all->arrive();
        });
    }
}

void Scrubber::scrub() {
    parts_.node.scrub(parts_.loop, round_->indexes, [this](std::string waits) {
        if (waits.empty()) {
            scrubbed_ = std::exchange(round_, std::nullopt)->erasure;
            parts_.note("the bytes of erased devices have left the files of this node");
        }
        constexpr MonoMs kStepMs = 250;
        rest(std::move(waits), kStepMs);
    });
}

void Scrubber::store_progress() {
    parts_.node.propose(parts_.loop,
                        control::PutDocument{kScrubbedKind, parts_.questions.node_name(),
                                             control::kAnyDocument, std::to_string(scrubbed_)},
                        [this](const node::Answer& answer) {
                            rest(answer.ok ? "" : "it cannot note its end: " + answer.message);
                        });
}

void Scrubber::show(io::HttpResponder responder) {
    auto answer = [this, to = std::move(responder)](std::vector<api::NodeSays> all) mutable {
        std::ranges::sort(all, {}, &api::NodeSays::node);
        const StoredNumber wanted = number_in(parts_.directory, kWantedKind, kWantedName);
        std::uint64_t least = wanted.revision;
        api::Json body{{"erasure", wanted.revision}, {"nodes", api::Json::array()}};
        for (const api::NodeSays& one : all) {
            const std::uint64_t done = number_in(parts_.directory, kScrubbedKind, one.node).value;
            least = std::min(least, done);
            api::Json node{
                {"name", one.node}, {"answers", one.text.has_value()}, {"scrubbed", done}};
            if (done < wanted.revision) {
                node["waits"] = one.text ? api::text_under(api::parse_json(*one.text), "waits")
                                         : "it does not answer, and goes on when it is back";
            }
            body["nodes"].push_back(std::move(node));
        }
        body["scrubbed"] = least;
        if (least < wanted.revision) {
            body["due_ms"] = wanted.value;
        }
        to.respond(api::ok(body));
    };
    parts_.questions.ask_all(kScrubQuestion, "", std::move(answer));
}

}  // namespace causeway::erasure
