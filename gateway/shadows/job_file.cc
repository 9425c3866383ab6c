#include "gateway/shadows/job_file.h"

#include <utility>

#include <absl/strings/ascii.h>

#include "core/base/concat.h"
#include "core/shadow/document.h"
#include "gateway/files/store/store.h"
#include "gateway/http/json_body.h"

namespace causeway::api {
namespace {

Error error_of_missing_file(std::string_view name) {
    return {404, "not_found",
            concat("the hub has no file ", name,
                   ", or its upload has not finished: store it with `causeway file put`")};
}

// Returns the document with the facts of the file, or what is wrong with it. Devices that were made
// for another platform have their own meanings for these keys, so what is written stays. Only the
// size and hashes of the command "firmware" are known to be those of the file.
tl::expected<std::string, Error> document_with_file(const shadow::Order& order,
                                                    const files::File& file, const FleetApi& api) {
    const std::string& payload = order.payload;
    Json document = payload.empty() ? Json::object() : parse_json(payload);
    const Json facts{
        {"file", file.name}, {"size", file.size}, {"sha256", file.sha256}, {"md5", file.md5}};
    for (const auto& fact : facts.items()) {
        Json& written = *document.emplace(fact.key(), fact.value()).first;
        if (order.name != "firmware" || fact.key() == "file") {
            continue;
        }
        if (written.is_string()) {
            written = absl::AsciiStrToLower(written.get<std::string>());
        }
        if (written != fact.value()) {
            return tl::unexpected(Error::invalid(
                concat("the document's ", fact.key(), " is not that of the file, which is ",
                       compact_json(fact.value()), ": leave it out, and the hub fills it in")));
        }
    }
    const bool has_placeholder = shadow::count_placeholders(payload).urls != 0;
    if (has_placeholder && api.downloads.url.empty()) {
        return tl::unexpected(Error{409, "no_url", api.downloads.caveat});
    }
    if (!has_placeholder && !api.downloads.url.empty()) {
        document.emplace("url", "${url}");
    }
    std::string text = compact_json(document);
    if (text.size() > shadow::kPayloadBytesMax ||
        shadow::count_placeholders(text).all > shadow::kPlaceholdersMax) {
        return tl::unexpected(Error::invalid(
            "with the file's size, hashes and URL the document has over 16 KiB or over 16 "
            "placeholders: shorten it"));
    }
    return text;
}

}  // namespace

void check_job_with_file(JsonFields& body, shadow::Order& order) {
    if (!files::is_file_name(body.text("file"))) {
        body.refuse("file", files::kNameForm);
    }
    if (body.find("firmware") != nullptr && (body.names("command") || body.names("payload"))) {
        body.refuse("firmware", "stands in the place of command and payload");
    }
    for (const char* key : {"firmware", "payload"}) {
        const JsonView* document = body.find(key);
        if (document != nullptr && document->kind != JsonView::Kind::kObject) {
            body.refuse(key, "must be an object, to which the hub adds the file's size and hashes");
        }
    }
    if (body.find("firmware") != nullptr) {
        JsonFields firmware = body.inner("firmware");
        for (const char* key : {"url", "signature", "version"}) {
            firmware.text(key);
        }
    }
    if (order.name.empty()) {
        order.name = "firmware";
    }
}

bool refuse_document_for_upload(FleetRequest& request, const shadow::Order& order) {
    JsonFields query = request.query();
    if (!query.names("sha256") || !request.body().names("file")) {
        return false;
    }
    files::File file;
    file.name = request.body().text("file");
    file.size = query.wide("size", 1, files::kFileBytesMax).value_or(0);
    file.sha256 = absl::AsciiStrToLower(std::string(query.text("sha256")));
    file.md5 = absl::AsciiStrToLower(std::string(query.text("md5")));
    query.require("size");
    query.require("md5");
    if (request.refuse_problem()) {
        return true;
    }
    const auto document = document_with_file(order, file, request.api);
    if (!document) {
        request.refuse(document.error());
    }
    return !document;
}

void add_file_to_plan(const FleetRequestPtr& request, shadow::Plan plan,
                      absl::AnyInvocable<void(shadow::Plan plan)> then) {
    const std::string name(request->body().text("file"));
    if (name.empty()) {
        then(std::move(plan));
        return;
    }
    auto take = [request, name, plan = std::move(plan),
                 then = std::move(then)](const files::Outcome& found) mutable {
        if (!found || !found->is_stored) {
            request->refuse(found || found.error() == files::Fault::kNotFound
                                ? error_of_missing_file(name)
                                : Error::of(CallError::kUnavailable));
            return;
        }
        const FleetApi& api = request->api;
        auto document = document_with_file(plan.order, found->file, api);
        if (!document) {
            request->refuse(document.error());
            return;
        }
        plan.order.payload = std::move(*document);
        plan.traits.fills = true;
        plan.file = {found->file.id, name, found->file.key, api.downloads.url};
        request->notes.emplace_back("file", name);
        request->notes.emplace_back("sha256", found->file.sha256);
        if (api.downloads.url.empty() || shadow::count_placeholders(plan.order.payload).urls != 0) {
            request->warning = api.downloads.caveat;
        }
        then(std::move(plan));
    };
    files::look_up(request->api.sets, name, std::move(take));
}

void pin_file_for_job(const FleetRequestPtr& request, std::uint64_t file_id,
                      const std::string& job_id, absl::AnyInvocable<void()> then) {
    using Action = shadow::SteerJob::Action;
    if (file_id == 0) {
        then();
        return;
    }
    const auto refuse = [request](const shadow::Answer& /*deleted*/) {
        request->refuse({404, "not_found",
                         "the file was deleted while the job was starting, so there is no job"});
    };
    auto take = [request, job_id, refuse,
                 then = std::move(then)](const files::Outcome& pinned) mutable {
        if (pinned) {
            then();
        } else if (pinned.error() == files::Fault::kNotFound) {
            request->perform(job_id, shadow::SteerJob{Action::kCancel},
                             [request, job_id, refuse](const shadow::Answer& /*cancelled*/) {
                                 request->perform(job_id, shadow::SteerJob{Action::kDelete},
                                                  refuse);
                             });
        } else {
            request->refuse({503, "unavailable",
                             "the job has not begun, because the set of its file does not answer: "
                             "send this request again"});
        }
    };
    files::pin(request->api.sets, file_id, job_id, std::move(take));
}

}  // namespace causeway::api
