#include "gateway/admin/api/cluster/spread_api.h"

#include <algorithm>
#include <map>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include <absl/strings/str_cat.h>

#include "core/base/shell_word.h"
#include "gateway/admin/api/cluster/descriptions.h"
#include "gateway/http/error.h"
#include "gateway/http/json_body.h"

namespace causeway::api {
namespace {

// The hints of all sets by their prefix, and how many filters each stands for.
using HintsByPrefix = std::map<std::string_view, std::map<std::string_view, std::uint64_t>>;

HintsByPrefix hints_by_prefix(const std::vector<SpreadView>& views) {
    HintsByPrefix all;
    for (const SpreadView& view : views) {
        for (const SpreadView::Hint& hint : view.hints) {
            // A prefix may have only one level.
            const std::string_view key = device_key(hint.filter);
            all[key.substr(0, key.rfind("/#"))][hint.filter] += hint.filters;
        }
    }
    return all;
}

Json widest_hints(const HintsByPrefix::mapped_type& hints) {
    std::vector<std::pair<std::string_view, std::uint64_t>> sorted(hints.begin(), hints.end());
    std::ranges::stable_sort(sorted, std::greater{}, [](const auto& hint) {
        return std::tuple(hint.first.ends_with('#'), std::ranges::count(hint.first, '+'),
                          hint.second);
    });
    sorted.resize(std::min(sorted.size(), kSpreadViewHintsMax));
    Json list = Json::array();
    for (const auto& [filter, filters] : sorted) {
        list.push_back(Json{{"filter", filter}, {"filters", filters}});
    }
    return list;
}

// `place` is that of the prefix in the list.
std::vector<std::string> waits_of_prefix(const Gathered<SpreadView>& all, std::size_t place) {
    std::vector<std::string> lines;
    for (std::size_t i = 0; i < all.parts.size(); ++i) {
        const SpreadView& view = all.parts[i];
        const std::string what = view.listed.size() <= place ? "the news of the prefix"
                                 : view.spread < place       ? "a prefix that was listed earlier"
                                 : view.spread == place      ? view.waits_for
                                                             : "";
        if (!what.empty()) {
            lines.push_back(absl::StrCat("set ", all.answered[i].value(), " waits for ", what));
        }
    }
    for (const GroupId set : all.missing) {
        lines.push_back(absl::StrCat("set ", set.value(), " does not answer"));
    }
    return lines;
}

io::HttpResponse listing_answer(const std::string& prefix, const CallResult& result,
                                std::size_t sets) {
    if (result.code == ResultCode::kOk) {
        return ok(Json{{"done", absl::StrCat("the hub spreads ", shell_word(prefix),
                                             sets == 1 ? ", which helps once it has more than one "
                                                         "set: see `causeway cluster grow --help`"
                                                       : "")}});
    }
    if (result.code == ResultCode::kQuotaExceeded) {
        return error(409, absl::StrCat("the hub has ", kSpreadPrefixesMax,
                                       " spread prefixes, which is the most, and none can be taken "
                                       "back: publish under one of them, or name the device in "
                                       "the first two levels of its topics"));
    }
    return Error::of(result.answer().error()).response();
}

void get_spread(SetClient& sets, Call& call) {
    sets.read_all<SpreadView>(
        std::string(kSpreadQuery),
        [&sets, to = std::move(call.responder)](const Gathered<SpreadView>& all) mutable {
            to.respond(
                ok(spread_json(all, [&sets](std::string_view key) { return sets.home(key); })));
        });
}

void post_spread(SetClient& sets, Call& call, JsonFields& body) {
    const std::string prefix(body.text("prefix"));
    if (const std::string why = why_not_a_prefix(prefix); !why.empty()) {
        call.responder.respond(error(400, why));
        return;
    }
    if (sets.submitter.elsewhere() != nullptr) {
        call.responder.respond(
            error(409, "nothing was done: this campus stands by, so ask the other one"));
        return;
    }
    std::string command;
    encode(CommandHeader{}, SpreadOrder{SpreadOrder::Action::kList, prefix}, command);
    sets.call(kSpreadListSlot, std::move(command),
              [&sets, prefix, to = std::move(call.responder)](const CallResult& result) mutable {
                  io::HttpResponse answer = listing_answer(prefix, result, sets.all().size());
                  answer.notes = {{"prefix", prefix}};
                  to.respond(std::move(answer));
              });
}

}  // namespace

// All sets work through one list in one order, so the longest list has those of the others.
Json spread_json(const Gathered<SpreadView>& all,
                 const std::function<GroupId(std::string_view)>& owner_of) {
    Json json{{"prefixes", Json::array()}, {"missing_sets", missing_sets(all.missing)}};
    const auto longest = std::ranges::max_element(
        all.parts, {}, [](const SpreadView& view) { return view.listed.size(); });
    if (longest == all.parts.end()) {
        return json;
    }
    const std::uint64_t spread =
        all.missing.empty() ? std::ranges::min_element(all.parts, {}, &SpreadView::spread)->spread
                            : 0;
    HintsByPrefix hints = hints_by_prefix(all.parts);
    for (std::size_t place = 0; place < longest->listed.size(); ++place) {
        const std::string& prefix = longest->listed[place];
        json["prefixes"].push_back(Json{{"prefix", prefix},
                                        {"state", place < spread ? "spread" : "pending"},
                                        {"owner", owner_of(prefix).value()},
                                        {"waits_for", waits_of_prefix(all, place)},
                                        {"hints", widest_hints(hints[prefix])}});
    }
    return json;
}

void add_spread_routes(Routes& routes, SetClient& sets) {
    // clang-format off
    routes.describe(kSpreadDescriptions);
    routes.add("reference/cluster-api.md", {
        {"GET /v1/cluster/spread?limit", kReader, std::bind_front(get_spread, std::ref(sets)),
         "List spread prefixes",
         "{prefixes!:[{prefix! state!:spread|pending owner!:int waits_for!:[text] "
         "hints!:[{filter! filters!:int}]}] missing_sets!:[int]}"},
        {"POST /v1/cluster/spread", changes(Area::kCluster),
         with_body(std::bind_front(post_spread, std::ref(sets))),
         "Spread a prefix", "{done!}", "{prefix!}"},
    });
    // clang-format on
}

}  // namespace causeway::api
