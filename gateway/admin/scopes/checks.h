// The ways in which a route can apply a scope. Each passes the request on to its handler, or
// answers it. Inside this module; the request's loop.
#pragma once

#include "gateway/admin/scopes/request.h"

namespace causeway::scopes {

using Check = void (*)(const RequestPtr& request);

// devices.cc
// The device in the path must be the caller's. A route that takes a revision gets the one that was
// checked, so it leaves a device alone that has changed hands since.
void own_device(const RequestPtr& request);
// The same, and the `gateway` of the body must be the caller's too.
void own_device_and_gateway(const RequestPtr& request);
void own_gateway(const RequestPtr& request);
// A record that is put, or each that is imported, keeps its scopes, permissions and limits.
void own_record(const RequestPtr& request);
void own_records(const RequestPtr& request);
// The `tags` of the body decide on nobody's scope.
void free_tags(const RequestPtr& request);

// clients.cc
// A client is the caller's if its session belongs to one of the caller's devices. One without a
// session is named by the key of its device.
void own_client(const RequestPtr& request);
void own_client_shown(const RequestPtr& request);
void own_client_explained(const RequestPtr& request);
void own_client_history(const RequestPtr& request);
void own_clients(const RequestPtr& request);
void own_refusals(const RequestPtr& request);
void own_denials(const RequestPtr& request);
// The `client` of the body must be the caller's. The handler gets its device as the call's name.
void own_traced_client(const RequestPtr& request);

// traces.cc
// A trace is the caller's if it was started with the same scope, and its device is still in that.
void own_trace(const RequestPtr& request);
void own_traces(const RequestPtr& request);
// The handler gets the ids of the caller's traces as the call's names, and tells only of those.
void own_stories(const RequestPtr& request);

// jobs.cc
// A job is the caller's if its plan can choose only the caller's devices.
void own_job(const RequestPtr& request);
void own_job_shown(const RequestPtr& request);
void own_job_devices(const RequestPtr& request);
void own_jobs(const RequestPtr& request);
void own_plan(const RequestPtr& request);
// A file is the caller's by its name.
void own_file(const RequestPtr& request);
void own_file_deleted(const RequestPtr& request);
void own_files(const RequestPtr& request);

// given.cc: what the caller's lists name
void given_product(const RequestPtr& request);
void given_products(const RequestPtr& request);
void given_queue(const RequestPtr& request);
void given_queues(const RequestPtr& request);
void given_stream(const RequestPtr& request);
void given_group(const RequestPtr& request);
void given_topic(const RequestPtr& request);
void given_topics(const RequestPtr& request);
void own_alarms(const RequestPtr& request);

}  // namespace causeway::scopes
