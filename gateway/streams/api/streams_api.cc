#include "gateway/streams/api/streams_api.h"

#include <utility>

#include "core/streaming/settings.h"
#include "gateway/access/auth/repeated_key.h"
#include "gateway/streams/api/descriptions.h"
#include "gateway/streams/api/stream_request.h"

namespace causeway::api {
namespace {

// What a route asks of the caller for the name in its path.
struct StreamRight {
    bool (*holds)(const access::Principal& who, std::string_view name) = nullptr;
    std::string_view to{};
    bool audited = false;
};
constexpr StreamRight kListing;  // shows each caller what it may see
constexpr StreamRight kSeeStream{access::may_see_stream, "see the stream"};
constexpr StreamRight kReadStream{access::may_read_stream, "read the stream"};
constexpr StreamRight kWriteStream{access::may_write_stream, "write to the stream"};
constexpr StreamRight kCreateStream{access::may_write_stream, "create the stream", true};
constexpr StreamRight kManageStream{access::may_manage_stream, "manage the stream", true};
constexpr StreamRight kSeeGroup{access::may_see_group, "see the consumer group"};
constexpr StreamRight kSteerGroup{access::may_use_group, "use the consumer group", true};

constexpr Right kAnyToken{access::Need::kKnown};
constexpr Right kStreamUser{access::Need::kStream, Area::kStreams};

// Effect: sets the request's stream or group. Returns that name.
std::string_view take_name(StreamRequest& request) {
    const std::string& given = request.names.front();
    if (request.route.segments[1] == "streams") {
        if (!streaming::is_stream_name(given)) {
            request.problem = "a stream's name is 1 to 249 of A-Z a-z 0-9 - _ . and not . or ..";
        }
        return request.name = given;
    }
    request.group = io::percent_decode(given).value_or("");
    if (given == "@." || given == "@..") {  // clients would resolve the dots alone
        request.group.erase(0, 1);
    }
    if (request.group.empty() || request.group.size() > streaming::group::kIdBytesMax) {
        request.problem = "a consumer group's name is 1 to 255 bytes, percent-encoded";
    }
    return request.group;
}

// Rights come before the audit log, so that those without any cannot fill it.
void admit_to_stream(const StreamRequestPtr& request, const StreamRight& right,
                     StreamOperation operation) {
    const std::string_view name = right.holds == nullptr ? "" : take_name(*request);
    request->query();
    if (request->refuse_problem()) {
        return;
    }
    if (right.holds != nullptr && !right.holds(request->who, name)) {
        request->refuse(request->lacks(right.to, name));
    } else if (!right.audited) {
        operation(request);
    } else if (const auto twice = auth::repeated_key(request->http.body); !twice.empty()) {
        request->refuse(Error::invalid(sentence({"the key ", twice, " is given twice"})));
    } else {
        request->audit([request, operation] { operation(request); });
    }
}

}  // namespace

void StreamsApi::end_poll(std::uint64_t fetch) {
    client.sets.after(0, [this, fetch] {
        if (auto poll = polls.extract(fetch)) {
            client.fetches.cancel(fetch);
            poll.mapped()();
        }
    });
}

void StreamsApi::end_polls() {
    stopping = true;
    for (const auto& [fetch, answer] : polls) {
        end_poll(fetch);
    }
}

void add_stream_routes(StreamsApi& api, Routes& routes) {
    namespace does = stream_operations;
    const auto with = [&api](const StreamRight& right, StreamOperation operation) -> Handler {
        return [&api, right, operation](Call& call) {
            admit_to_stream(std::make_shared<StreamRequest>(api, std::move(call)), right,
                            operation);
        };
    };
    // clang-format off
    streaming::Settings defaults;
    routes.define("Stream", table_of(defaults), "name id revision:int created_at_ms:int declared:bool "
        "reaches_back_to_ms:int? gives_way:bool "
        "missing_sets:[int] counts:{appended:int retained:int bytes:int ...} "
        "offsets:[{partition:int start:int end:int ...}] groups:[{name lag:int ...}] ...");
    routes.define("Record", "{partition:0..1023 offset:int timestamp_ms:number key:any key_base64 "
        "value:any value_base64 headers:[{name name_base64 value:any value_base64}]}");
    routes.define("Records", "{records!:[Record] next! more!:bool overtaken!:[int] ...}");
    routes.describe(kStreamDescriptions);
    routes.add("reference/stream-api.md", {
        {"GET /v1/streams?limit", kAnyToken, with(kListing, does::list), "List streams",
         "{streams!:[{name! partitions!:int counts!:{}}] missing_sets!:[int]}"},
        {"GET /v1/streams/{stream}", kAnyToken, with(kSeeStream, does::describe),
         "Describe a stream", "Stream"},
        {"PUT /v1/streams/{stream}?revision:int confirm:bool", kStreamUser,
         with(kCreateStream, does::define), "Create or replace a stream", "Stream", "Stream"},
        {"PATCH /v1/streams/{stream}?revision:int confirm:bool", kStreamUser,
         with(kManageStream, does::define), "Change a stream", "Stream", "Stream"},
        {"DELETE /v1/streams/{stream}?revision:int", kStreamUser, with(kManageStream, does::erase),
         "Delete a stream", "{deleted!}"},
        {"POST /v1/streams/{stream}/truncate", kStreamUser, with(kManageStream, does::truncate),
         "Truncate a stream", "{truncated!:bool offsets!:[{partition!:int start!:int}]}",
         "{partition:0..1023 before:int confirm:bool}"},
        {"POST /v1/streams/{stream}/records", kStreamUser, with(kWriteStream, does::append),
         "Append records", "{results!:[{partition!:int offset:int error code}]}",
         "{records!:[Record]}"},
        {"GET /v1/streams/{stream}/records?partition:0..1023 from since after max:1..10000 "
         "wait_s:0..30", kStreamUser, with(kReadStream, does::read), "Read records", "Records"},
        {"POST /v1/streams/{stream}/read", kStreamUser, with(kReadStream, does::read),
         "Read records with a long cursor", "Records",
         "{partition:0..1023 from:any since:any after max:1..10000 wait_s:0..30}"},
        {"GET /v1/consumer-groups?limit", kAnyToken, with(kListing, does::list_groups),
         "List consumer groups",
         "{groups!:[{name! state! members!:int lag!:int}] missing_sets!:[int]}"},
        {"GET /v1/consumer-groups/{group}", kAnyToken, with(kSeeGroup, does::describe_group),
         "Describe a consumer group", "{name! state! lag!:int members!:[{}] offsets!:[{}]}"},
        {"DELETE /v1/consumer-groups/{group}", kStreamUser, with(kSteerGroup, does::erase_group),
         "Delete a consumer group", "{deleted!}"},
        {"POST /v1/consumer-groups/{group}/reset", kStreamUser,
         with(kSteerGroup, does::reset_group), "Reset a consumer group",
         "{reset!:bool offsets!:[{partition!:int offset!:int}]}",
         "{stream! partition:0..1023 to:any since:any confirm:bool}"},
    }, &ApiLatencies::streams);
    // clang-format on
}

}  // namespace causeway::api
