#include "gateway/admin/scopes/lists.h"

#include <algorithm>
#include <limits>
#include <utility>

#include <absl/strings/str_split.h>

#include "core/base/concat.h"
#include "core/base/digits.h"

namespace causeway::scopes {
namespace {

constexpr std::uint64_t kPageMax = 1'000;
constexpr std::uint64_t kPageDefault = 100;
constexpr int kPagesMax = 20;  // of the handler for one answer, once a row is found
// Of the other members of an answer, only these are passed on, since any may speak of others.
constexpr std::array kHarmlessMembers = {"client_id",  "missing_nodes", "missing_sets",
                                         "stale_sets", "replicated",    "note"};

std::string query_without_paging(const std::string& query) {
    std::string rest;
    const std::vector<std::string> parts = absl::StrSplit(query, '&', absl::SkipEmpty());
    for (const std::string& part : parts) {
        const std::string key = io::percent_decode(part.substr(0, part.find('='))).value_or("");
        if (key != "limit" && key != "max" && key != "after") {
            append_all(rest, rest.empty() ? "" : "&", part);
        }
    }
    return rest;
}

class Sifting : public std::enable_shared_from_this<Sifting> {
public:
    Sifting(RequestPtr request, const List& list, std::uint64_t limit, bool is_whole)
        : request_(std::move(request)),
          list_(list),
          limit_(limit),
          is_whole_(is_whole),
          query_(query_without_paging(request_->call.request.query)) {}

    void read_page(const std::string& after) {
        std::string& query = request_->call.request.query = query_;
        if (!is_whole_) {
            append_all(query, query.empty() ? "" : "&", "limit=", kPageMax,
                       after.empty() ? "" : "&after=");
            for (const char byte : after) {
                append_percent(byte, query);
            }
        }
        request_->ask_handler([self = shared_from_this()](io::HttpResponse answer) {
            if (answer.status == 200) {
                self->claim_rows(api::parse_json(answer.body));
            } else {
                self->request_->respond(std::move(answer));
            }
        });
    }

private:
    struct Claimed {  // NOLINT(bugprone-exception-escape): a null of nlohmann throws nothing
        const char* member;
        Json row;
        std::vector<std::string> devices;
    };

    void claim_rows(Json page) {
        std::vector<Claimed> rows;
        std::vector<std::string> keys;
        for (const char* member : list_.members) {
            if (member == nullptr) {
                continue;
            }
            for (Json& row : page[member]) {
                if (Claim claim = list_.claim(request_->call.who, row); claim.own) {
                    keys.insert(keys.end(), claim.devices.begin(), claim.devices.end());
                    rows.push_back({member, std::move(row), std::move(claim.devices)});
                }
            }
            answer_.emplace(member, Json::array());
        }
        next_ = api::text_under(page, "next");
        for (const char* member : kHarmlessMembers) {
            if (page.contains(member) && (!page[member].empty() || !answer_.contains(member))) {
                answer_[member] = page[member];
            }
        }
        request_->read_owners(std::move(keys),
                              [self = shared_from_this(),
                               claimed = std::move(rows)](const StoredDevices& stored) mutable {
                                  self->keep_rows(std::move(claimed), stored);
                              });
    }

    void keep_rows(std::vector<Claimed> rows, const StoredDevices& stored) {
        const auto is_own = [&](const std::string& key) { return request_->holds(key, stored); };
        for (Claimed& one : rows) {
            if (std::ranges::all_of(one.devices, is_own)) {
                answer_[one.member].push_back(std::move(one.row));
            }
        }
        const std::size_t kept = answer_[list_.members.front()].size();
        if (next_.empty() || kept > limit_ || (kept != 0 && ++pages_ >= kPagesMax)) {
            respond();
        } else if (!request_->call.responder.gone()) {
            read_page(next_);
        }
    }

    void respond() {
        auto& rows = answer_[list_.members.front()].get_ref<Json::array_t&>();
        const bool more = rows.size() > limit_ || !next_.empty();
        rows.resize(std::min<std::uint64_t>(rows.size(), limit_));
        if (list_.cursor != nullptr && more) {
            answer_["next"] = list_.cursor(rows.back());
        } else if (is_whole_ && limit_ != std::numeric_limits<std::uint64_t>::max()) {
            answer_["more"] = more;
        }
        request_->respond(api::ok(answer_));
    }

    RequestPtr request_;
    List list_;
    std::uint64_t limit_;
    bool is_whole_;
    std::string query_;
    Json answer_ = Json::object();
    std::string next_;  // of the handler's last page
    int pages_ = 0;
};

}  // namespace

std::string handle_as_cursor(const Json& row) {
    return to_base64url(api::text_under(row, "handle"));
}

void sift(const RequestPtr& request, const List& list) {
    const io::HttpRequest& http = request->call.request;
    // The handler of such a route gives all rows at once.
    const bool is_whole = request->call.route->query == "limit";
    const std::uint64_t max = is_whole ? std::numeric_limits<std::uint64_t>::max() : kPageMax;
    const std::uint64_t limit = api::number_of(http, http.query_value("limit") ? "limit" : "max",
                                               is_whole ? max : kPageDefault)
                                    .value_or(0);
    if (limit == 0 || limit > max) {
        request->refuse(400, is_whole ? "limit must be a whole number from 1 on"
                                      : "limit must be a whole number from 1 to 1000");
        return;
    }
    std::make_shared<Sifting>(request, list, limit, is_whole)
        ->read_page(http.query_value("after").value_or(""));
}

}  // namespace causeway::scopes
