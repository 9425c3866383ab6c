#include "gateway/admin/alarms/silences_api.h"

#include <functional>
#include <set>
#include <utility>

#include "cluster/node/node.h"
#include "core/base/concat.h"
#include "core/base/one_line.h"
#include "core/message/level.h"
#include "gateway/admin/alarms/silences.h"
#include "gateway/admin/api/documents/documents_api.h"

namespace causeway::alarms {
namespace {

constexpr std::uint32_t kLevelOfSilences = 22;
constexpr std::size_t kSilencesMax = 256;
constexpr std::uint64_t kSilenceMaxS = std::uint64_t{30} * 86'400;
constexpr std::size_t kAlarmIdBytesMax = 1'024;
constexpr std::size_t kSilenceReasonBytesMax = 256;

// The handlers. Each row of the table has a copy.
struct SilenceRoutes {
    io::Loop& loop;
    node::Node& node;
    const Book& shown;

    void propose(control::Command command, io::HttpResponder responder,
                 const api::Json& answer) const {
        io::HttpResponse good = api::ok(answer);
        good.notes.emplace_back("silence", api::compact_json(answer));
        node.propose(loop, std::move(command),
                     [to = std::move(responder), good](const node::Answer& done) mutable {
                         to.respond(done.ok ? std::move(good) : api::refusal_of(done));
                     });
    }

    // Effect: deletes the silences that have ended, except that of `alarm`. Returns how many others
    // last.
    [[nodiscard]] std::size_t sweep(const control::Documents& all, const std::string& alarm) const {
        std::set<std::string> lasting{silence_document_name(alarm)};
        for (const auto& one : silences_in(all, node.clock().wall_ms())) {
            lasting.insert(silence_document_name(one.first));
        }
        for (auto at = all.lower_bound({kSilenceDocuments, ""});
             at != all.end() && at->second.kind == kSilenceDocuments; ++at) {
            if (const control::Document& one = at->second; !lasting.contains(one.name)) {
                node.propose(loop, control::DeleteDocument{one.kind, one.name, one.revision},
                             [](const node::Answer&) {});
            }
        }
        return lasting.size() - 1;
    }

    void store(const Silence& silence, const control::Model& model, io::HttpResponder to) const {
        if (model.level < kLevelOfSilences) {
            to.respond(api::error(409, needs_level("silencing an alarm")));
        } else if (sweep(model.documents, silence.alarm) >= kSilencesMax) {
            to.respond(api::error(507, concat("there are ", kSilencesMax, " silences: end some")));
        } else {
            api::Json answer = api::parse_json(text_of(silence));
            answer["raised"] = shown.raised.contains(silence.alarm);
            propose(control::PutDocument{kSilenceDocuments, silence_document_name(silence.alarm),
                                         control::kAnyDocument, text_of(silence)},
                    std::move(to), answer);
        }
    }

    void silence(api::Call& call, api::JsonFields& body) const {
        for (const std::string_view key : {"alarm", "for_s", "reason"}) {
            body.require(key);
        }
        Silence wanted{std::string(body.text("alarm", kAlarmIdBytesMax))};
        wanted.until_ms =
            node.clock().wall_ms() + (body.wide("for_s", 1, kSilenceMaxS).value_or(0) * 1'000);
        wanted.reason = one_line(body.text("reason", kSilenceReasonBytesMax));
        wanted.by = call.who.id;
        if (const auto raised = shown.raised.find(wanted.alarm);
            !body.flag("critical") && raised != shown.raised.end()) {
            wanted.severity = raised->second.severity;
        }
        if (!kind_named(wanted.alarm.substr(0, wanted.alarm.find('/'))) ||
            one_line(wanted.alarm) != wanted.alarm) {
            body.refuse("alarm", "must be the id of an alarm, such as queue_old/jobs");
        }
        if (wanted.reason.find_first_not_of(' ') == std::string::npos) {
            body.refuse("reason", "must tell the others why the alarm is silenced");
        }
        if (!api::refuse_problem(body, call.responder)) {
            node.view(loop, [self = *this, wanted, to = std::move(call.responder)](
                                const node::ClusterView& view) mutable {
                self.store(wanted, view.model, std::move(to));
            });
        }
    }

    void end(api::Call& call) const {
        node.view(loop, [self = *this, alarm = call.request.query_value("alarm").value_or(""),
                         to = std::move(call.responder)](const node::ClusterView& view) mutable {
            const Silences all = silences_in(view.model.documents, self.node.clock().wall_ms());
            if (const auto found = all.find(alarm); found == all.end()) {
                to.respond(api::error(404, "no alarm of this id is silenced"));
            } else {
                self.propose(
                    control::DeleteDocument{kSilenceDocuments, silence_document_name(alarm),
                                            control::kAnyDocument},
                    std::move(to), api::parse_json(text_of(found->second)));
            }
        });
    }
};

}  // namespace

void add_silence_routes(const Parts& parts, const Book& shown) {
    const SilenceRoutes handlers{parts.loop, parts.node, shown};
    constexpr api::Right kSilence = api::changes(api::Area::kDevices);
    // clang-format off
    parts.routes.add("reference/monitoring-api.md", {
        {"POST /v1/alarms/silences", kSilence,
         api::with_body(std::bind_front(&SilenceRoutes::silence, handlers)), "Silence an alarm",
         "{alarm! severity! until_ms!:int reason! by! raised!:bool}",
         "{alarm! for_s!:1..2592000 reason! critical:bool}"},
        {"DELETE /v1/alarms/silences?alarm!", kSilence, std::bind_front(&SilenceRoutes::end, handlers),
         "End a silence", "{alarm! severity! until_ms!:int reason! by!}"},
    });
    // clang-format on
}

}  // namespace causeway::alarms
