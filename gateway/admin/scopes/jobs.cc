// The checks of routes for jobs and their files.
#include <string>
#include <utility>
#include <vector>

#include "core/base/concat.h"
#include "gateway/admin/scopes/checks.h"
#include "gateway/admin/scopes/lists.h"

namespace causeway::scopes {
namespace {

// A plan gives a tag one value, or a list of them.
bool is_only_own_value(const access::Scope& scope, const Json& values) {
    return values == scope.value || values == Json::array({scope.value});
}

bool is_within(const access::Scope& scope, const Json& job) {
    return scope.has_product(api::text_under(job, "product")) &&
           (scope.tag.empty() ||
            is_only_own_value(scope, job.value("tags", Json::object()).value(scope.tag, Json())));
}

void with_own_job(const RequestPtr& request, Check then) {
    const std::string path = "/v1/jobs/" + request->call.names.front();
    request->look_up(path, [request, then](io::HttpResponse answer) {
        if (answer.status == 200 && is_within(request->scope, api::parse_json(answer.body))) {
            then(request);
        } else if (answer.status == 200 || answer.status == 404) {
            request->deny("job");
        } else {
            request->respond(std::move(answer));
        }
    });
}

// A device of the job may have changed hands since it was chosen.
Claim claim_job_device(const access::Principal& /*who*/, Json& row) {
    return {true, {api::text_under(row, "device")}};
}

std::string device_as_cursor(const Json& row) { return api::text_under(row, "device"); }

Claim claim_job(const access::Principal& who, Json& job) { return {is_within(who.scope, job)}; }

// The job may name some devices that are offline, and those may have changed hands too.
void show_job(const RequestPtr& request) {
    request->ask_handler([request](io::HttpResponse answer) {
        Json job = api::parse_json(answer.body);
        if (!job.contains("offline")) {
            request->respond(std::move(answer));
            return;
        }
        const auto named = job["offline"].value("first", std::vector<std::string>());
        request->read_owners(named, [request, keys = named,
                                     shown = std::move(job)](const StoredDevices& stored) mutable {
            std::erase_if(keys,
                          [&](const std::string& key) { return !request->holds(key, stored); });
            shown["offline"]["first"] = keys;
            request->respond(api::ok(shown));
        });
    });
}

Claim claim_file(const access::Principal& who, Json& file) {
    return {who.scope.owns_name(api::text_under(file, "name"))};
}

// Effect: refuses the request if the file is not the caller's. Returns whether it has.
bool refuse_file(Request& request, std::string_view name) {
    if (!request.scope.owns_name(name)) {
        request.refuse(404, concat("no such file; the name of a file of yours begins with ",
                                   request.scope.name_prefix()));
    }
    return !request.scope.owns_name(name);
}

}  // namespace

void own_file(const RequestPtr& request) {
    if (!refuse_file(*request, request->name(0))) {
        request->pass();
    }
}

void own_file_deleted(const RequestPtr& request) {
    if (refuse_file(*request, request->name(0))) {
        return;
    }
    request->ask_handler([request](io::HttpResponse answer) {
        if (api::parse_json(answer.body).contains("jobs")) {  // They may be the platform's.
            answer =
                api::Error{409, "in_use",
                           "open jobs need the file: cancel them, or wait until they have ended"}
                    .response();
        }
        request->respond(std::move(answer));
    });
}

void own_files(const RequestPtr& request) { sift(request, {{"files"}, claim_file}); }

void own_job_shown(const RequestPtr& request) { with_own_job(request, show_job); }

void own_job(const RequestPtr& request) {
    with_own_job(request, [](const RequestPtr& checked) { checked->pass(); });
}

void own_job_devices(const RequestPtr& request) {
    with_own_job(request, [](const RequestPtr& checked) {
        sift(checked, {{"devices"}, claim_job_device, device_as_cursor});
    });
}

void own_jobs(const RequestPtr& request) { sift(request, {{"jobs"}, claim_job}); }

void own_plan(const RequestPtr& request) {
    const access::Scope& scope = request->scope;
    auto plan = request->body();
    if (!plan ||
        (plan->contains("file") && refuse_file(*request, api::text_under(*plan, "file")))) {
        return;
    }
    Json& tags = *plan->emplace("tags", Json::object()).first;
    if (!scope.owns_name(request->name(0))) {
        request->refuse(400,
                        concat("the name of a job of yours begins with ", scope.name_prefix()));
    } else if (!scope.has_product(api::text_under(*plan, "product"))) {
        request->refuse(404, "product: no such product; `causeway product list` shows them");
    } else if (!tags.is_object() ||
               (tags.contains(scope.tag) && !is_only_own_value(scope, tags[scope.tag]))) {
        request->refuse(400,
                        concat("tags: must be an object, and your jobs are for ", scope.text()));
    } else {
        if (!scope.tag.empty()) {
            tags[scope.tag] = scope.value;
        }
        request->call.request.body = api::compact_json(*plan);
        request->pass();
    }
}

}  // namespace causeway::scopes
