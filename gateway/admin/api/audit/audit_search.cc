// The nodes are asked in rounds, each for the next slice of its log, until each has found enough
// for a whole page or has come to its oldest record. A cursor holds a position for each node.
#include "gateway/admin/api/audit/audit_search.h"

#include <algorithm>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "core/base/concat.h"
#include "core/base/digits.h"
#include "core/io/loop.h"
#include "gateway/admin/api/audit/descriptions.h"
#include "gateway/http/json_body.h"

namespace causeway::api {
namespace {

constexpr const char* kAuditQuestion = "audit-search";
constexpr MonoMs kAuditSearchMs = 10'000;  // then the page is given as it is

std::string audit_slice_text(const audit::Slice& slice) {
    std::string hits;
    for (const audit::Hit& hit : slice.hits) {
        append_all(hits, hits.empty() ? "" : ",", R"({"behind":)", hit.behind, R"(,"record":)",
                   hit.line, "}");
    }
    return slice.failed ? "{}" : concat(R"({"hits":[)", hits, R"(],"rest":)", slice.rest, "}");
}

audit::Wanted wanted_in_audit(const std::string& text, const registry::Directory& directory) {
    audit::Wanted wanted{audit::case_folded(text), {}};
    if (!text.empty()) {
        for (const auto& [id, token] : directory.tokens().all()) {
            if (audit::case_folded(token->description).find(wanted.folded) != std::string::npos) {
                wanted.callers.insert("token:" + id);
            }
        }
    }
    return wanted;
}

void search_own_audit(io::Loop& loop, audit::Log* log, const registry::Directory& directory,
                      const std::string& node, Json asked, Questions::Reply reply) {
    const audit::Position before = asked["before"].value(node, audit::kBehindNewest);
    const std::string only = asked.value("node", "");
    if (log == nullptr || before == 0 || (!only.empty() && only != node)) {
        return reply(audit_slice_text({}));
    }
    log->search({asked["rule"], wanted_in_audit(asked.value("who", ""), directory),
                 wanted_in_audit(asked.value("text", ""), directory), asked["since_ms"],
                 asked["until_ms"], asked["all"], asked.value("scope", "")},
                before, asked["limit"],
                [&loop, reply = std::move(reply)](const audit::Slice& slice) mutable {
                    loop.post([reply = std::move(reply), text = audit_slice_text(slice)]() mutable {
                        reply(std::move(text));
                    });
                });
}

// The question for the nodes.
tl::expected<Json, io::HttpResponse> read_audit_query(const io::HttpRequest& request) {
    const auto since = number_of(request, "since_ms", 0);
    const auto until = number_of(request, "until_ms", audit::Filter{}.until_ms);
    const std::uint64_t limit = number_of(request, "limit", 100).value_or(0);
    const std::string all = request.query_value("all").value_or("false");
    if (!since || !until || limit == 0 || limit > 1'000 || (all != "true" && all != "false")) {
        return tl::unexpected(error(400,
                                    "since_ms and until_ms are milliseconds since 1970, limit is 1 "
                                    "to 1000, and all is true or false"));
    }
    const std::string after = request.query_value("after").value_or("");
    const Json before = parse_json(after.empty() ? "{}" : from_hex(after).value_or(""));
    if (!before.is_object() || !std::all_of(before.begin(), before.end(), [](const Json& at) {
            return at.is_number_unsigned();
        })) {
        return tl::unexpected(error(400, "after is the \"next\" of the page before"));
    }
    Json asked{{"since_ms", *since},
               {"until_ms", *until},
               {"limit", limit},
               {"all", all == "true"},
               {"before", before}};
    for (const char* key : {"rule", "who", "text", "node"}) {
        asked[key] = request.query_value(key).value_or("");
    }
    return asked;
}

class AuditSearch : public std::enable_shared_from_this<AuditSearch> {
public:
    AuditSearch(io::Loop& loop, Questions& questions, const registry::Directory& directory,
                Json asked, io::HttpResponder responder)
        : loop_(loop),
          questions_(questions),
          directory_(directory),
          asked_(std::move(asked)),
          responder_(std::move(responder)),
          until_(loop.now_ms() + kAuditSearchMs) {}

    void ask() {
        questions_.ask_all(
            kAuditQuestion, compact_json(asked_),
            [self = shared_from_this()](const std::vector<NodeSays>& said) { self->take(said); });
    }

private:
    struct OfNode {
        std::deque<Json> hits;
        audit::Position rest = 0;
        bool missing = false;
    };

    void take(const std::vector<NodeSays>& said) {
        const std::string only = asked_["node"];
        bool more = false;
        for (const NodeSays& one : said) {
            if (only.empty() || only == one.node) {
                more = take_slice(one) || more;
            }
        }
        if (nodes_.empty()) {
            responder_.respond(
                error(404, "there is no node " + only + "; causeway cluster status names them"));
        } else if (more && loop_.now_ms() < until_) {
            ask();
        } else {
            responder_.respond(ok(page()));
        }
    }

    // Whether the node is to be asked again.
    bool take_slice(const NodeSays& one) {
        OfNode& node = nodes_[one.node];
        const audit::Position before = asked_["before"].value(one.node, audit::kBehindNewest);
        if (before == 0) {
            return false;
        }
        Json slice = parse_json(one.text.value_or("{}"));
        node.missing = !slice.contains("hits");
        node.rest = node.missing ? before : slice["rest"].get<audit::Position>();
        if (!node.missing) {
            node.hits.insert(node.hits.end(), slice["hits"].begin(), slice["hits"].end());
        }
        const bool more = !node.missing && node.rest != 0 && node.hits.size() < limit();
        asked_["before"][one.node] = more ? node.rest : 0;
        return more;
    }

    // Null: none is left.
    Json take_newest() {
        const auto time_of = [](OfNode& node) { return node.hits.front()["record"]["at_ms"]; };
        OfNode* newest = nullptr;
        for (auto& [id, node] : nodes_) {
            if (!node.hits.empty() && (newest == nullptr || time_of(*newest) < time_of(node))) {
                newest = &node;
            }
        }
        if (newest == nullptr) {
            return nullptr;
        }
        Json record = std::move(newest->hits.front()["record"]);
        newest->hits.pop_front();
        const std::string who = record["who"].is_string() ? record["who"].get<std::string>() : "";
        const auto& tokens = directory_.tokens().all();
        const auto token = tokens.find(who.substr(who.find(':') + 1));
        if (who.starts_with("token:") && token != tokens.end()) {
            record["who_name"] = token->second->description;
        }
        if (asked_.contains("scope")) {  // Their numbers would tell how much the others have done.
            for (const char* key : {"seq", "of", "hash", "prev"}) {
                record.erase(key);
            }
        }
        return record;
    }

    Json page() {
        Json answer{{"records", Json::array()}, {"missing_nodes", Json::array()}};
        while (answer["records"].size() < limit()) {
            Json record = take_newest();
            if (record.is_null()) {
                break;
            }
            answer["records"].push_back(std::move(record));
        }
        Json cursor;
        bool more = false;
        for (auto& [id, node] : nodes_) {
            cursor[id] = node.hits.empty() ? Json(node.rest) : node.hits.front()["behind"];
            more = more || !node.hits.empty() || (!node.missing && node.rest != 0);
            if (node.missing) {
                answer["missing_nodes"].push_back(id);
            }
        }
        if (more) {
            answer["next"] = to_hex(compact_json(cursor));
        }
        return answer;
    }

    [[nodiscard]] std::size_t limit() const { return asked_["limit"]; }

    io::Loop& loop_;
    Questions& questions_;
    const registry::Directory& directory_;
    Json asked_;
    io::HttpResponder responder_;
    MonoMs until_;
    std::map<std::string, OfNode> nodes_;
};

}  // namespace

void add_audit_search(io::Loop& loop, Routes& routes, Questions& questions,
                      const registry::Directory& directory, std::function<audit::Log*()> log) {
    questions.add(kAuditQuestion, [&loop, &questions, &directory, log = std::move(log)](
                                      std::string_view details, Questions::Reply reply) {
        search_own_audit(loop, log(), directory, questions.node_name(), parse_json(details),
                         std::move(reply));
    });
    const auto search = [&questions, &directory](Call& call) {
        auto asked = read_audit_query(call.request);
        if (!asked) {
            return call.responder.respond(std::move(asked.error()));
        }
        if (!call.who.scope.empty()) {
            (*asked)["scope"] = call.who.scope.text();
        }
        std::make_shared<AuditSearch>(call.loop, questions, directory, std::move(*asked),
                                      std::move(call.responder))
            ->ask();
    };
    routes.describe(kAuditSearchDescriptions);
    routes.add("reference/access-api.md",
               {{"GET /v1/audit/search?rule who text node since_ms:int until_ms:int "
                 "all:bool limit:1..1000 after",
                 kReader, search, "Search all audit logs", "{records!:[{}]}"}});
}

}  // namespace causeway::api
