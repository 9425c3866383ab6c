#include "gateway/admin/api/cluster/growth_api.h"

#include <algorithm>
#include <functional>
#include <optional>
#include <utility>

#include <absl/strings/str_cat.h>

#include "gateway/admin/api/cluster/descriptions.h"
#include "gateway/admin/api/documents/documents_api.h"
#include "gateway/http/json_body.h"

namespace causeway::api {
namespace {

constexpr std::uint64_t kUsualBytesPerS = 50ULL << 20;
constexpr std::uint64_t kBytesPerSMin = 1ULL << 20;
constexpr std::uint64_t kBytesPerSMax = 1ULL << 40;

struct GrowthWish {
    std::uint32_t sets = 0;
    std::optional<std::uint64_t> bytes_per_s{};

    // A repeated request that names no limit leaves the one in force.
    [[nodiscard]] control::Grow command(const control::Model& model) const {
        const bool growing = control::is_growing(model);
        return {sets, bytes_per_s.value_or(growing ? model.growth.bytes_per_s : kUsualBytesPerS)};
    }
};

// A number is nullopt if something else was given in its place.
Result<GrowthWish> growth_wish(std::optional<std::uint64_t> sets, bool names_limit,
                               std::optional<std::uint64_t> limit) {
    if (!sets || *sets == 0 || *sets > control::kSetsMax) {
        return fail(
            absl::StrCat("sets must be the number of sets in all, 1 to ", control::kSetsMax));
    }
    if (!limit || (*limit != 0 && *limit < kBytesPerSMin) || *limit > kBytesPerSMax) {
        return fail(absl::StrCat("bytes_per_s must be 0 for no limit, or ", kBytesPerSMin, " to ",
                                 kBytesPerSMax));
    }
    return GrowthWish{static_cast<std::uint32_t>(*sets), names_limit ? limit : std::nullopt};
}

std::string sets_text(std::uint32_t sets) {
    return absl::StrCat(sets, sets == 1 ? " set" : " sets");
}

Json busy_prefixes_json(const node::ClusterView& view) {
    Json list = Json::array();
    for (const auto& [id, report] : view.reports) {
        for (const node::GroupReport& set : report.groups) {
            if (&set != node::leading(view.reports, set.group)) {
                continue;
            }
            for (const node::PrefixLoad& load : set.prefixes) {
                list.push_back(Json{{"prefix", load.prefix},
                                    {"set", set.group.value()},
                                    {"per_s", load.messages_per_s},
                                    {"percent", load.percent_of_set}});
            }
        }
    }
    return list;
}

Json growth_json(const node::ClusterView& view) {
    const node::GrowthProgress now = node::growth_progress_of(view.model, view.reports);
    Json json{{"sets", now.set_count},
              {"target", now.target_set_count},
              {"growing", control::is_growing(view.model)},
              {"failed", now.failed},
              {"summary", growth_line(now)},
              {"bytes_per_s", view.model.growth.bytes_per_s},
              {"left_bytes", now.bytes_left_to_copy},
              {"left_s", (now.estimated_remaining_ms + 999) / 1000},
              {"blocked", now.blocked},
              {"split", nullptr},
              {"waits_for", Json::array()},
              {"gave_up", now.give_up_reason},
              {"advice", Json::array()},
              {"busy_prefixes", busy_prefixes_json(view)}};
    if (view.model.growth.split.child) {
        json["split"] = {{"parent", now.split_parent.value()},
                         {"child", now.split_child.value()},
                         {"stage", node::growth_stage_name(now.stage)},
                         {"bytes", now.split_bytes_to_copy},
                         {"copied_bytes", now.split_copied_bytes}};
    }
    if (!now.waits_for.empty()) {
        json["waits_for"].push_back(now.waits_for);
    }
    for (const node::GrowthAdvice& one :
         node::advise_growth(view.model, view.reports, view.hot_load)) {
        json["advice"].push_back(one.problem_text + ": " + one.remedy);
    }
    return json;
}

io::HttpResponse plan_answer(const node::ClusterView& view, const control::Grow& grow) {
    const node::GrowthPlan plan =
        node::plan_growth(view.model, view.reports, grow.sets, grow.bytes_per_s);
    if (!plan.refusal.empty()) {
        return error(409, plan.refusal);
    }
    Json splits = Json::array();
    for (const node::PlannedSplit& one : plan.splits) {
        splits.push_back(Json{{"parent", one.parent.value()},
                              {"child", one.child.value()},
                              {"slots", one.child_slot_count},
                              {"bytes", one.bytes_to_copy}});
    }
    return ok(Json{{"sets", view.model.sets},
                   {"target", grow.sets},
                   {"splits", splits},
                   {"bytes", plan.bytes_to_copy},
                   {"bytes_per_s", grow.bytes_per_s},
                   {"seconds", (plan.estimated_duration_ms + 999) / 1000},
                   {"warnings", plan.first_split_blockers}});
}

// The answer to a request. With a command, it is given once the control group has applied that.
struct GrowthVerdict {
    io::HttpResponse response{};
    std::optional<control::Command> command{};
};

GrowthVerdict grow_verdict(const GrowthWish& wish, const node::ClusterView& view) {
    const control::Model& model = view.model;
    const control::Grow grow = wish.command(model);
    const auto plan = node::plan_growth(model, view.reports, grow.sets, grow.bytes_per_s);
    if (!plan.refusal.empty()) {
        return {error(409, plan.refusal)};
    }
    const char* words = grow.sets == model.growth.wanted ? "the hub is already growing to "
                        : grow.sets == model.sets        ? "the hub already has "
                                                         : "the hub grows to ";
    io::HttpResponse done = ok(Json{{"done", words + sets_text(grow.sets)}});
    done.notes = {{"sets", std::to_string(grow.sets)},
                  {"before", std::to_string(model.sets)},
                  {"bytes_per_s", std::to_string(grow.bytes_per_s)}};
    return {std::move(done), grow};
}

GrowthVerdict replicas_verdict(std::uint32_t replicas, const node::ClusterView& view) {
    const control::Model& model = view.model;
    if (replicas < model.voters_per_set) {
        return {error(409, absl::StrCat("each set has up to ", model.voters_per_set,
                                        " replicas, and that number never falls"))};
    }
    const auto holders = std::count_if(model.nodes.begin(), model.nodes.end(), [](const auto& one) {
        return one.second.roles.core && !one.second.draining;
    });
    std::string text = absl::StrCat("each set gets ", replicas, " replicas");
    if (holders < replicas) {
        absl::StrAppend(&text, " once there are as many nodes to hold them, and has ", holders,
                        " until more join");
    }
    io::HttpResponse done = ok(Json{{"done", text}});
    done.notes = {{"replicas", std::to_string(replicas)},
                  {"before", std::to_string(model.voters_per_set)}};
    return {std::move(done), control::RaiseVoters{replicas}};
}

void answer_by_view(node::Node& node, Call& call,
                    std::function<GrowthVerdict(const node::ClusterView&)> decide) {
    node.stored_view(call.loop, [&loop = call.loop, &node, verdict_of = std::move(decide),
                                 to = std::move(call.responder)](
                                    const node::ClusterView& view) mutable {
        if (view.model.cluster_id.empty()) {
            to.respond(error(503, "the cluster is not created yet: see `causeway cluster status`"));
        } else if (GrowthVerdict verdict = verdict_of(view); verdict.command) {
            node.propose(loop, std::move(*verdict.command),
                         respond_if_agreed(std::move(to), std::move(verdict.response)));
        } else {
            to.respond(std::move(verdict.response));
        }
    });
}

void get_growth(node::Node& node, Call& call) {
    answer_by_view(node, call, [](const node::ClusterView& view) {
        return GrowthVerdict{ok(growth_json(view))};
    });
}

void get_growth_plan(node::Node& node, Call& call) {
    const auto wish = growth_wish(number_of(call.request, "sets", 0),
                                  call.request.query_value("bytes_per_s").has_value(),
                                  number_of(call.request, "bytes_per_s", 0));
    if (!wish) {
        call.responder.respond(error(400, wish.error().message));
        return;
    }
    answer_by_view(node, call, [asked = *wish](const node::ClusterView& view) {
        return GrowthVerdict{plan_answer(view, asked.command(view.model))};
    });
}

void post_growth(node::Node& node, Call& call, JsonFields& body) {
    const bool names_limit = body.names("bytes_per_s");
    const auto wish =
        growth_wish(body.wide("sets", 0, UINT64_MAX), names_limit,
                    names_limit ? body.wide("bytes_per_s", 0, UINT64_MAX) : std::uint64_t{0});
    if (!wish) {
        call.responder.respond(error(400, wish.error().message));
        return;
    }
    answer_by_view(node, call, std::bind_front(&grow_verdict, *wish));
}

void cancel_growth(node::Node& node, Call& call, JsonFields& /*body*/) {
    answer_by_view(node, call, [](const node::ClusterView& view) {
        const char* done =
            control::is_growing(view.model) ? "growth is cancelled" : "the hub is not growing";
        // This node may not have heard of a request yet.
        return GrowthVerdict{ok(Json{{"done", done}}), control::CancelGrowth{}};
    });
}

void post_replicas(node::Node& node, Call& call, JsonFields& body) {
    const std::uint32_t replicas = body.number("replicas", 1, control::kVotersMax).value_or(0);
    if (replicas % 2 == 0) {
        call.responder.respond(error(
            400,
            "replicas must be 1, 3, 5 or 7: an even number bears no more losses than one less"));
        return;
    }
    answer_by_view(node, call, std::bind_front(&replicas_verdict, replicas));
}

}  // namespace

std::string growth_line(const node::GrowthProgress& progress) {
    if (progress.stage == node::GrowthStage::kNone) {
        return absl::StrCat("the hub has ", sets_text(progress.set_count),
                            progress.failed ? ", and has given up growing" : "");
    }
    return absl::StrCat(progress.set_count, " of ", sets_text(progress.target_set_count), ": ",
                        progress.waits_for);
}

void add_growth_routes(Routes& routes, node::Node& node) {
    constexpr Right kGrow = changes(Area::kCluster);
    const auto with_node = [&node](auto handle) { return std::bind_front(handle, std::ref(node)); };
    // clang-format off
    routes.describe(kGrowthDescriptions);
    routes.add("reference/cluster-api.md", {
        {"GET /v1/cluster/grow", kReader, with_node(get_growth), "Show growth",
         "{sets!:int target!:int growing!:bool failed!:bool summary! bytes_per_s!:int "
         "left_bytes!:int left_s!:int blocked!:bool split!:any waits_for!:[text] gave_up! advice!:[text] "
         "busy_prefixes!:[{prefix! set!:int per_s!:int percent!:int}]}"},
        {"GET /v1/cluster/grow/plan?sets!:1..256 bytes_per_s:int", kReader,
         with_node(get_growth_plan), "Plan growth",
         "{sets!:int target!:int splits!:[{parent!:int child!:int slots!:int bytes!:int}] "
         "bytes!:int bytes_per_s!:int seconds!:int warnings!:[text]}"},
        {"POST /v1/cluster/grow", kGrow, with_body(with_node(post_growth)), "Split sets", "{done!}",
         "{sets!:1..256 bytes_per_s:int}"},
        {"POST /v1/cluster/grow/cancel", kGrow, with_body(with_node(cancel_growth)),
         "Cancel growth", "{done!}", "{}"},
        {"POST /v1/cluster/replicas", kGrow, with_body(with_node(post_replicas)),
         "Raise the replicas", "{done!}", "{replicas!:1..7}"},
    });
    // clang-format on
}

}  // namespace causeway::api
