// The checks of routes that read or stop traces.
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "gateway/admin/scopes/checks.h"
#include "gateway/admin/scopes/lists.h"

namespace causeway::scopes {
namespace {

using TakeIds = void (*)(Request& request, const std::vector<std::string>& ids);

Claim claim_trace(const access::Principal& who, Json& trace) {
    return {api::text_under(trace, "scope") == who.scope.text(),
            {api::text_under(trace, "device")}};
}

void keep_held_traces(const RequestPtr& request, Json traces, TakeIds take) {
    std::vector<std::string> ids;
    std::vector<std::string> keys;
    for (Json& trace : traces) {
        if (const Claim claim = claim_trace(request->call.who, trace); claim.own) {
            ids.push_back(api::text_under(trace, "id"));
            keys.push_back(claim.devices.front());
        }
    }
    request->read_owners(keys, [request, ids, keys, take](const StoredDevices& stored) {
        std::vector<std::string> own;
        for (std::size_t i = 0; i < ids.size(); ++i) {
            if (request->holds(keys[i], stored)) {
                own.push_back(ids[i]);
            }
        }
        take(*request, own);
    });
}

void with_own_traces(const RequestPtr& request, TakeIds take) {
    request->look_up("/v1/traces", [request, take](io::HttpResponse answer) {
        if (answer.status == 200) {
            keep_held_traces(request, api::parse_json(answer.body).at("traces"), take);
        } else {
            request->respond(std::move(answer));
        }
    });
}

}  // namespace

void own_traces(const RequestPtr& request) { sift(request, {{"traces"}, claim_trace}); }

void own_trace(const RequestPtr& request) {
    with_own_traces(request, [](Request& asked, const std::vector<std::string>& ids) {
        std::ranges::count(ids, asked.call.names.front()) != 0 ? asked.pass() : asked.deny("trace");
    });
}

void own_stories(const RequestPtr& request) {
    with_own_traces(request, [](Request& asked, const std::vector<std::string>& ids) {
        asked.call.names = ids;
        asked.pass();
    });
}

}  // namespace causeway::scopes
