// Joins a job that is starting to the stored file that its request names in "file"
// (docs/devices/files.md). Inside this module; its loop.
#pragma once

#include <string>

#include "gateway/shadows/fleet_request.h"

namespace causeway::api {

// Checks the members of a body that has "file". Without "command", the command is "firmware".
void check_job_with_file(JsonFields& body, shadow::Order& order);

// Effect: refuses a preview if its query has the size and hashes of a file that is yet to be
// uploaded, and the job would be refused with that file. True: it did.
bool refuse_document_for_upload(FleetRequest& request, const shadow::Order& order);

// Calls `then` with the plan, which has the request's file, and in its document the file's name,
// size, hashes and URL. A request without a file gets `then` at once. If the file is missing or
// contradicts the document, the request is refused instead.
void add_file_to_plan(const FleetRequestPtr& request, shadow::Plan plan,
                      absl::AnyInvocable<void(shadow::Plan plan)> then);

// Call it when the job is defined, and before it chooses devices. It calls `then` once no deletion
// of the file can succeed any more, or at once if `file_id` is 0. If the file was deleted
// meanwhile, the job is deleted too and the request is refused.
void pin_file_for_job(const FleetRequestPtr& request, std::uint64_t file_id,
                      const std::string& job_id, absl::AnyInvocable<void()> then);

}  // namespace causeway::api
