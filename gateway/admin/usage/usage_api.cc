#include "gateway/admin/usage/usage_api.h"

#include <algorithm>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/one_line.h"
#include "gateway/admin/api/documents/changes.h"
#include "gateway/admin/api/documents/documents_api.h"
#include "gateway/admin/usage/descriptions.h"
#include "gateway/admin/usage/summary.h"
#include "gateway/http/json_body.h"

namespace causeway::usage {
namespace {

using api::Json;

constexpr std::string_view kTokenOwners = "@token:";
constexpr std::uint64_t kOwnersShownDefault = 1'000;
constexpr std::uint64_t kOwnersShownMax = 100'000;
constexpr const char* kOwnerForms =
    "an owner is a product, token:ID, oidc:NAME, cert:NAME, local, loopback or files";

bool names_a_caller(std::string_view text) {
    return text == "local" || text == "loopback" || text == "files" ||
           (!text.ends_with(':') &&
            (text.starts_with("token:") || text.starts_with("oidc:") || text.starts_with("cert:")));
}

// People may leave out the "@" of a caller, unless a product has the same name.
std::string owner_meant(const control::Documents& documents, const std::string& written) {
    if (written.starts_with('@')) {
        return owner_for_caller(std::string_view{written}.substr(1));
    }
    return names_a_caller(written) && is_gone(documents, written) ? owner_for_caller(written)
                                                                  : written;
}

const access::Token* token_of_owner(const registry::Directory& directory, std::string_view owner) {
    if (!owner.starts_with(kTokenOwners)) {
        return nullptr;
    }
    const auto found =
        directory.tokens().all().find(std::string(owner.substr(kTokenOwners.size())));
    return found == directory.tokens().all().end() ? nullptr : found->second.get();
}

Json holding_json(Budget budget, const HoldingSum& sum) {
    Json json{{"budget", name(budget)}, {"used", sum.held}};
    if (!sum.largest.empty()) {
        json["largest"] = sum.largest;
        json["largest_used"] = sum.largest_held;
    }
    if (sum.quota.max != kNoLimit) {
        json["quota"] = sum.quota.max;
    }
    if (sum.quota.member_max != kNoLimit) {
        json["device_quota"] = sum.quota.member_max;
    }
    return json;
}

Json budgets_json(const Summary& summary) {
    Json list = Json::array();
    for (std::size_t i = 0; i < kBudgets; ++i) {
        const BudgetSum& sum = summary.budgets.at(i);
        Json json{{"budget", name(static_cast<Budget>(i))}, {"used", sum.gauge.total}};
        if (sum.fullest && sum.gauge.limit != kNoLimit) {
            json["limit"] = sum.gauge.limit;
            json["fullest_percent"] = sum.fullest_percent;
            if (!is_hub_wide(static_cast<Budget>(i))) {
                json["fullest_set"] = sum.fullest.value();
            }
        }
        list.push_back(std::move(json));
    }
    return list;
}

// The handlers. Each row of the table has a copy.
struct UsageRoutes {
    node::Node& node;
    const registry::Directory& directory;
    SetClient& sets;
    const NodeUse& node_use;

    [[nodiscard]] const control::Document* document_of(const std::string& owner) const {
        const control::Documents& all = *directory.documents();
        const auto found =
            all.find({std::string(auth::kQuotaDocuments), auth::quota_document_name(owner)});
        return found == all.end() ? nullptr : &found->second;
    }

    [[nodiscard]] std::string owner_in_path(const api::Call& call) const {
        return owner_meant(*directory.documents(), io::percent_decode(call.names[0]).value_or(""));
    }

    [[nodiscard]] static Json quota_json(const control::Document& document) {
        Json json = api::parse_json(document.text);
        if (!json.is_object()) {
            json = Json{{"owner", document.name}};
        }
        json["revision"] = document.revision;
        return json;
    }

    void list(api::Call& call) const {
        Json all = Json::array();
        for (const auto& [owner, quota] : directory.catalogue()->quotas) {
            if (const control::Document* document = document_of(owner)) {
                all.push_back(quota_json(*document));
            }
        }
        call.responder.respond(api::ok(Json{{"quotas", all}}));
    }

    void show(api::Call& call) const {
        const control::Document* document = document_of(owner_in_path(call));
        call.responder.respond(document == nullptr ? api::error(404, "this owner has no quota")
                                                   : api::ok(quota_json(*document)));
    }

    [[nodiscard]] std::optional<io::HttpResponse> refusal_for(const std::string& owner) const {
        if (owner.starts_with('@')
                ? !names_a_caller(std::string_view{owner}.substr(1)) ||
                      owner.size() > auth::kQuotaOwnerBytesMax || one_line(owner) != owner
                : !auth::is_name(owner)) {
            return api::error(400, kOwnerForms);
        }
        if (is_gone(*directory.documents(), owner)) {
            return api::error(404, owner.starts_with('@')
                                       ? "no such token: `causeway token list` shows their ids"
                                       : "no such product: `causeway product list` shows them; " +
                                             std::string(kOwnerForms));
        }
        if (const auto* token = token_of_owner(directory, owner);
            token != nullptr && !token->user.empty()) {
            return api::error(400, "this token is a sign-in, whose owner is oidc:" + token->user);
        }
        return std::nullopt;
    }

    void propose(api::Call& call, control::Command command, io::HttpResponse answer) const {
        node.propose(call.loop, std::move(command),
                     [to = std::move(call.responder),
                      good = std::move(answer)](const node::Answer& done) mutable {
                         to.respond(done.ok ? std::move(good) : api::refusal_of(done));
                     });
    }

    void put(api::Call& call) const {
        const std::string owner = owner_in_path(call);
        if (auto refusal = refusal_for(owner)) {
            call.responder.respond(std::move(*refusal));
            return;
        }
        Json json = call.request.body.empty() ? Json::object() : api::parse_json(call.request.body);
        const auto expected = api::expected_of(call.request, json);
        if (!json.is_object() || !expected) {
            call.responder.respond(api::error(
                400, expected ? "the body must be a JSON object" : "revision must be a number"));
            return;
        }
        if (json.contains("owner") &&
            owner_meant(*directory.documents(), api::text_under(json, "owner")) != owner) {
            call.responder.respond(api::error(400, "owner: is not the one in the path"));
            return;
        }
        json.erase("revision");
        json["owner"] = owner;
        const control::Document* held = document_of(owner);
        Json merged = held == nullptr ? Json::object() : api::parse_json(held->text);
        merged.merge_patch(json);
        const auto quota = auth::parse_quota(api::compact_json(merged));
        if (!quota) {
            call.responder.respond(api::error(400, quota.error().message));
            return;
        }
        // The limits that stay must be those of the revision that is replaced.
        const bool any = *expected == control::kAnyDocument;
        if (!any && held != nullptr && *expected != held->revision) {
            call.responder.respond(api::error(
                409, *expected == 0 ? owner + " has a quota already: read it, and send its revision"
                                    : "the quota has another revision: read it again"));
            return;
        }
        store(call, *quota, held != nullptr ? held->revision : any ? 0 : *expected);
    }

    // A quota without a limit is none.
    void store(api::Call& call, const auth::Quota& quota, std::uint64_t expected) const {
        const control::Document* held = document_of(quota.owner);
        const bool empty = quota == auth::Quota{quota.owner};
        const std::string text = auth::to_json(quota);
        io::HttpResponse answer = api::ok(Json::parse(text), held == nullptr && !empty ? 201 : 200);
        answer.notes.emplace_back("quota", text);
        if (empty && held != nullptr) {
            propose(call, control::DeleteDocument{held->kind, held->name, expected},
                    std::move(answer));
        } else if (empty) {
            call.responder.respond(
                expected == 0 || expected == control::kAnyDocument
                    ? std::move(answer)
                    : api::error(409, "this owner has no quota of that revision"));
        } else if (held == nullptr && directory.catalogue()->quotas.size() >= auth::kQuotasMax) {
            call.responder.respond(api::error(507, "there are 1024 quotas: delete some"));
        } else {
            propose(call,
                    control::PutDocument{std::string(auth::kQuotaDocuments),
                                         auth::quota_document_name(quota.owner), expected, text},
                    std::move(answer));
        }
    }

    void erase(api::Call& call) const {
        const std::string owner = owner_in_path(call);
        const control::Document* held = document_of(owner);
        const auto expected = api::number_of(call.request, "revision", control::kAnyDocument);
        if (held == nullptr || !expected) {
            call.responder.respond(expected ? api::error(404, "this owner has no quota")
                                            : api::error(400, "revision must be a number"));
            return;
        }
        io::HttpResponse answer = api::ok(Json{{"deleted", owner}});
        answer.notes.emplace_back("quota", held->text);
        propose(call, control::DeleteDocument{held->kind, held->name, *expected},
                std::move(answer));
    }

    [[nodiscard]] Json owner_json(const OwnerSum& sum, const Connected& connected) const {
        Json json{{"owner", sum.owner}, {"holdings", Json::array()}};
        std::vector<std::pair<Budget, HoldingSum>> sorted(sum.budgets.begin(), sum.budgets.end());
        std::ranges::stable_sort(sorted, std::greater{},
                                 [](const auto& one) { return one.second.nearness; });
        for (const auto& [budget, holding] : sorted) {
            json["holdings"].push_back(holding_json(budget, holding));
        }
        if (const auto found = connected.owners.find(sum.owner); found != connected.owners.end()) {
            json["connections"] = found->second.connections;
            json["busiest_node"] = found->second.busiest_node;
            json["busiest_node_connections"] = found->second.busiest_node_connections;
        }
        if (const control::Document* quota = document_of(sum.owner)) {
            json["quota"] = quota_json(*quota);
        }
        if (const access::Token* token = token_of_owner(directory, sum.owner)) {
            json["description"] = token->description;
        }
        if (is_gone(*directory.documents(), sum.owner)) {
            json["gone"] = true;
        }
        return json;
    }

    [[nodiscard]] Json usage_json(const Views& views, const Connected& connected,
                                  const std::optional<std::string>& only,
                                  std::uint64_t limit) const {
        Summary summary = summary_of(views, directory.catalogue()->quotas);
        auto only_connected = connected.owners;
        for (const OwnerSum& one : summary.owners) {
            only_connected.erase(one.owner);
        }
        for (const auto& one : only_connected) {
            summary.owners.push_back({one.first});
        }
        if (only) {
            std::erase_if(summary.owners, [&](const OwnerSum& one) { return one.owner != *only; });
            if (summary.owners.empty()) {
                summary.owners.push_back({*only});
            }
        }
        Json owners = Json::array();
        for (std::size_t i = 0; i < std::min<std::uint64_t>(summary.owners.size(), limit); ++i) {
            owners.push_back(owner_json(summary.owners[i], connected));
        }
        return {{"owners", std::move(owners)},
                {"more", summary.owners.size() > limit},
                {"budgets", budgets_json(summary)},
                {"splitting", std::ranges::any_of(views.parts, &UsageView::counts_orphaned_rows)},
                {"missing_nodes", connected.missing_nodes},
                {"missing_sets", api::missing_sets(views.missing)}};
    }

    void usage(api::Call& call) const {
        const std::uint64_t limit =
            api::number_of(call.request, "limit", kOwnersShownDefault).value_or(0);
        if (limit == 0 || limit > kOwnersShownMax) {
            call.responder.respond(
                api::error(400, "limit must be a whole number from 1 to 100000"));
            return;
        }
        std::optional<std::string> only = call.request.query_value("owner");
        if (only) {
            // The key of a device stands for its product.
            only = std::string(owner_in(owner_meant(*directory.documents(), *only)));
        }
        node_use.ask_all([self = *this, only, limit,
                          to = std::move(call.responder)](Connected connected) mutable {
            self.read_sets(std::move(connected), only, limit, std::move(to));
        });
    }

    void read_sets(Connected connected, const std::optional<std::string>& only, std::uint64_t limit,
                   io::HttpResponder responder) const {
        sets.read_all<UsageView>(
            std::string(kUsageQuery), [self = *this, at_nodes = std::move(connected), only, limit,
                                       to = std::move(responder)](Views views) mutable {
                // A set that does not know the query is in neither list.
                for (const GroupId set : self.sets.all()) {
                    if (!std::ranges::binary_search(views.answered, set)) {
                        views.missing.push_back(set);
                    }
                }
                to.respond(api::ok(self.usage_json(views, at_nodes, only, limit)));
            });
    }
};

}  // namespace

bool is_gone(const control::Documents& documents, std::string_view owner) {
    if (owner.starts_with(kTokenOwners)) {
        return !documents.contains(
            {std::string(access::kTokenDocuments), std::string(owner.substr(kTokenOwners.size()))});
    }
    return !owner.empty() && !owner.starts_with('@') &&
           !documents.contains({std::string(registry::kProductDocuments), std::string(owner)});
}

void add_routes(api::Routes& routes, node::Node& node, const registry::Directory& directory,
                SetClient& sets, const NodeUse& node_use) {
    const auto use = [&](auto method) {
        return api::with_documents(
            directory, std::bind_front(method, UsageRoutes{node, directory, sets, node_use}));
    };
    constexpr api::Right kEdit = api::changes(api::Area::kProducts);
    // clang-format off
    routes.define("Quota",
                  "{owner revision:int connections:1..4294967295 publish_rate:1..4294967295 "
                  "publish_bytes_rate:1..4294967295 retained_messages:int retained_bytes:int "
                  "devices:int device_bytes:int shadow_bytes:int sessions:int inbox_bytes:int "
                  "stream_bytes:int groups:int group_member_bytes:int offset_bytes:int "
                  "queue_bytes:int topics:int queues:int streams:int partitions:int "
                  "births:int birth_bytes:int "
                  "per_device:{retained_messages:int retained_bytes:int inbox_bytes:int}}");
    routes.describe(kUsageDescriptions);
    routes.add("reference/access-api.md", {
        {"GET /v1/usage?owner limit:1..100000", api::kReader, use(&UsageRoutes::usage),
         "Show usage",
         "{owners!:[{owner! description gone:bool connections:int busiest_node "
         "busiest_node_connections:int quota:Quota holdings!:[{budget! used!:int "
         "quota:int device_quota:int largest largest_used:int}]}] more!:bool "
         "budgets!:[{budget! used!:int limit:int fullest_percent:int fullest_set:int}] "
         "splitting!:bool missing_nodes!:[text] missing_sets!:[int]}"},
        {"GET /v1/quotas?limit", api::kReader, use(&UsageRoutes::list), "List quotas",
         "{quotas!:[Quota]}"},
        {"GET /v1/quotas/{owner}", api::kReader, use(&UsageRoutes::show), "Show a quota", "Quota"},
        {"PUT /v1/quotas/{owner}?revision:int", kEdit, use(&UsageRoutes::put), "Put a quota",
         "Quota", "Quota"},
        {"DELETE /v1/quotas/{owner}?revision:int", kEdit, use(&UsageRoutes::erase),
         "Delete a quota", "{deleted!}"},
    });
    // clang-format on
}

}  // namespace causeway::usage
