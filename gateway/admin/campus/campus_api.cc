#include "gateway/admin/campus/campus_api.h"

#include <functional>
#include <utility>
#include <vector>

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_split.h>

#include "cluster/campus/roles.h"
#include "gateway/admin/campus/descriptions.h"
#include "gateway/admin/campus/exported.h"
#include "gateway/http/json_body.h"
#include "gateway/http/time_text.h"

namespace causeway::campus {
namespace {

using api::Json;

constexpr MonoMs kCampusLookMs = 1'000;

Json side_json(const Heartbeat& word) {
    return {{"name", word.name},
            {"role", name_of(word.role)},
            {"generation", word.promotion_generation},
            {"level", word.format_level},
            {"server_reference", word.server_reference},
            {"doing", word.progress.current_task},
            {"trouble", word.progress.obstacle}};
}

std::string summary_of(const Status& status) {
    const Heartbeat& own = status.own;
    switch (own.role) {
        case Role::kFirst:
            return absl::StrCat(own.name, " serves, and ", status.other_name,
                                status.other.role == Role::kSecond ? " follows" : " is to follow");
        case Role::kSecond:
            return absl::StrCat(own.name, " follows ", status.other_name);
        case Role::kPromoting:
            return own.name + " is about to serve";
        case Role::kSealed:
            return is_superseded(own.role, own.seal_cause)
                       ? absl::StrCat(own.name, " is sealed, because ", status.other_name,
                                      " was promoted: run `causeway campus export`, and then "
                                      "`causeway campus follow --discard`")
                       : absl::StrCat(own.name, " is sealed, and waits for ", status.other_name);
        default:
            return "no other campus follows this one";
    }
}

Json campus_json(const Status& status) {
    const Heartbeat& own = status.own;
    const bool paired = own.role == Role::kFirst || own.role == Role::kSecond;
    const Cut& cut =
        own.role == Role::kFirst ? status.other.offered_or_held_cut : own.offered_or_held_cut;
    Json json{{"summary", summary_of(status)},
              {"own", side_json(own)},
              {"other", nullptr},
              {"caught_up", is_caught_up(own, status.other) || is_caught_up(status.other, own)},
              {"lag_ms", paired ? Json(own.progress.lag_ms) : Json()},
              {"lag_bytes", paired ? Json(own.progress.lag_bytes) : Json()},
              {"cut", cut.generation == 0 ? Json() : Json(api::time_text(cut.at_ms))},
              {"promoted_to", nullptr},
              {"against_promote", status.promotion_obstacles},
              {"against_switch", status.switch_obstacles},
              {"remarks", status.warnings}};
    if (own.role != Role::kAlone) {
        json["other"] =
            status.other.name.empty() ? Json{{"name", status.other_name}} : side_json(status.other);
        json["other"]["silent_ms"] = status.ms_since_other_heartbeat;
    }
    if (own.era_origin_cut.generation != 0 && own.role != Role::kSecond) {
        json["promoted_to"] = api::time_text(own.era_origin_cut.at_ms);
    }
    return json;
}

// What the leader refuses is a conflict. The rest says that nobody could decide.
io::HttpResponse campus_refusal(const Error& error) {
    const std::string& why = error.message;
    const bool undecided = why.starts_with("the control group") ||
                           why.ends_with("does not answer") || why.ends_with("that answers") ||
                           why.ends_with("try again");
    return api::error(undecided ? 503 : 409, why);
}

}  // namespace

CampusApi::CampusApi(io::Loop& loop, node::Node& node, api::Routes& routes, bool holds_sets)
    : loop_(loop), node_(node), timer_(loop, [this] { look(); }) {
    constexpr api::Right kSteer = api::changes(api::Area::kCluster);
    const auto does = [this](RequestKind step) {
        return api::with_body(std::bind_front(&CampusApi::change, this, step));
    };
    const api::Handler exports = api::with_body(std::bind_front(&CampusApi::export_page, this));
    // clang-format off
    routes.describe(kCampusDescriptions);
    routes.add("reference/cluster-api.md", {
        {"GET /v1/campus", api::kReader, api::by(this, &CampusApi::show), "Show both campuses",
         "{summary! own!:{name! role! generation!:int ...} other!:any caught_up!:bool "
         "lag_ms!:any lag_bytes!:any cut!:any promoted_to!:any against_promote!:[text] "
         "against_switch!:[text] remarks!:[text]}"},
        {"POST /v1/campus/follow", kSteer, does(RequestKind::kFollow), "Follow the other campus",
         "{done!}", "{discard:bool}"},
        {"POST /v1/campus/switch", kSteer, does(RequestKind::kSwitch), "Switch campuses", "{done!}", "{}"},
        {"POST /v1/campus/promote", kSteer, does(RequestKind::kPromote), "Promote this campus by force",
         "{done!}", "{other_is_down!:bool}"},
        {"POST /v1/campus/leave", kSteer, does(RequestKind::kLeave), "Let the second campus go",
         "{done!}", "{}"},
        {"POST /v1/campus/export", kSteer, exports,
         "Export what the other campus lacks", "{lines!:[{...}] gaps!:[text] next!:any}", "{after}"},
    });
    // clang-format on
    node_.watch_campus(loop, [this, holds_sets](Role role) {
        status_ = {};
        status_.own.role = role;
        heard_at_ = loop_.now_ms();
        if (role != Role::kAlone && holds_sets) {
            timer_.start(0, kCampusLookMs);
        } else {
            timer_.stop();
        }
    });
}

// Without a leader nothing is copied, so the lag goes on growing.
void CampusApi::look() {
    if (std::exchange(asking_, true)) {
        return;
    }
    node_.campus(loop_, {.kind = RequestKind::kStatus}, [this](const Result<std::string>& answer) {
        asking_ = false;
        const MonoMs passed_ms = loop_.now_ms() - std::exchange(heard_at_, loop_.now_ms());
        if (Result<Status> status = decode_answer<Status>(answer); status && timer_.active()) {
            status_ = std::move(*status);
        } else {
            status_.own.progress.lag_ms += passed_ms;
        }
    });
}

std::string CampusApi::metrics() const {
    const Heartbeat& own = status_.own;
    std::string text =
        "# HELP causeway_campus_role 1 for the role of this campus (site), and 0 for the other "
        "roles\n"
        "# TYPE causeway_campus_role gauge\n";
    for (const Role role :
         {Role::kAlone, Role::kFirst, Role::kSealed, Role::kSecond, Role::kPromoting}) {
        absl::StrAppend(&text, "causeway_campus_role{role=\"", std::string(name_of(role)), "\"} ",
                        role == own.role ? 1 : 0, "\n");
    }
    const bool lags = timer_.active() && (own.role == Role::kFirst || own.role == Role::kSecond);
    return absl::StrCat(
        text,
        "# HELP causeway_campus_lag_seconds Age of the last cut that the second campus holds\n"
        "# TYPE causeway_campus_lag_seconds gauge\ncauseway_campus_lag_seconds ",
        lags ? static_cast<double>(own.progress.lag_ms) / 1000 : 0,
        "\n# HELP causeway_campus_lag_bytes Approximate size of the log after the last cut that "
        "the second campus holds\n"
        "# TYPE causeway_campus_lag_bytes gauge\ncauseway_campus_lag_bytes ",
        lags ? own.progress.lag_bytes : 0, "\n");
}

void CampusApi::show(api::Call& call) {
    node_.campus(call.loop, {.kind = RequestKind::kStatus},
                 [to = std::move(call.responder)](const Result<std::string>& answer) mutable {
                     const Result<Status> status = decode_answer<Status>(answer);
                     to.respond(status ? api::ok(campus_json(*status))
                                       : api::error(503, status.error().message));
                 });
}

void CampusApi::change(RequestKind step, api::Call& call, api::JsonFields& body) {
    const bool sure = body.flag(step == RequestKind::kPromote ? "other_is_down" : "discard");
    if (step == RequestKind::kPromote && !sure) {
        body.refuse("other_is_down",
                    "must be true: if both campuses serve, one loses what it takes");
    }
    if (api::refuse_problem(body, call.responder)) {
        return;
    }
    const char* done = step == RequestKind::kFollow    ? "this campus begins to follow"
                       : step == RequestKind::kSwitch  ? "the switch has begun"
                       : step == RequestKind::kPromote ? "this campus is being promoted"
                                                       : "no other campus follows this one";
    node_.campus(
        call.loop, {.kind = step, .may_discard_or_is_first_page = sure},
        [done, to = std::move(call.responder)](const Result<std::string>& answer) mutable {
            to.respond(answer ? api::ok({{"done", done}}) : campus_refusal(answer.error()));
        });
}

void CampusApi::export_page(api::Call& call, api::JsonFields& body) {
    const std::string after(body.names("after") ? body.text("after") : "0:0");
    const std::vector<std::string> parts = absl::StrSplit(after, ':');
    std::uint32_t set = 0;
    std::uint64_t index = 0;
    if (parts.size() != 2 || !absl::SimpleAtoi(parts[0], &set) ||
        !absl::SimpleAtoi(parts[1], &index)) {
        call.responder.respond(api::error(400, "after must be the next of the page before"));
        return;
    }
    node_.campus(call.loop,
                 {.kind = RequestKind::kExport, .set = GroupId(set), .after_index = Index(index)},
                 [to = std::move(call.responder)](const Result<std::string>& answer) mutable {
                     const Result<TailPage> page = decode_answer<TailPage>(answer);
                     to.respond(page ? api::ok(exported(*page)) : campus_refusal(page.error()));
                 });
}

}  // namespace causeway::campus
