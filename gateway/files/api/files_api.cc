#include "gateway/files/api/files_api.h"

#include <algorithm>
#include <memory>
#include <utility>

#include <absl/strings/ascii.h>
#include <absl/strings/str_join.h>

#include "core/base/concat.h"
#include "core/base/digits.h"
#include "core/crypto/crypto.h"
#include "core/message/level.h"
#include "core/shadow/model.h"
#include "gateway/files/api/descriptions.h"
#include "gateway/files/store/store.h"
#include "gateway/http/json_body.h"
#include "gateway/http/request.h"

namespace causeway::api {
namespace {

constexpr std::uint32_t kLevelOfFiles = 22;

Json json_of_file(const files::Entry& entry) {
    const files::File& file = entry.file;
    Json json{{"name", file.name},
              {"id", std::to_string(file.id)},
              {"state", entry.is_stored ? "stored" : "uploading"},
              {"size", file.size},
              {"sha256", file.sha256},
              {"created_ms", file.created_ms}};
    if (entry.is_stored) {
        json["md5"] = file.md5;
    }
    return json;
}

Error error_of_file(files::Fault fault, std::string_view name) {
    switch (fault) {
        case files::Fault::kNotFound:
            return {404, "not_found",
                    concat("there is no file ", name, "; `causeway file list` shows all")};
        case files::Fault::kExists:
            return {409, "conflict",
                    concat("the hub has a file ", name,
                           " with other content, and a file never changes: delete it first, or "
                           "give this file another name (--file-name for a job, else --name)")};
        case files::Fault::kOutOfSequence:
            return {409, "out_of_order",
                    "an earlier part is missing: send each part from the `next_offset` of the "
                    "answer before it"};
        case files::Fault::kInvalid:
            return {400, "wrong_sha256",
                    concat("what was uploaded as ", name,
                           " has another SHA-256 than announced, so the hub has kept nothing of "
                           "it; upload it again, and do not change it meanwhile")};
        case files::Fault::kTooLarge:
        case files::Fault::kFull:
            return {507, "full",
                    concat("the hub has no room for the file ", name,
                           ", and has kept nothing of it: delete files, make room on the disk, or "
                           "raise limits.streams_bytes_max or the quota of the owner `files`; "
                           "`causeway usage` shows who holds the bytes of streams")};
        case files::Fault::kTooMany:
            return {507, "too_many",
                    "too many uploads are unfinished, or the hub has too many files and streams: "
                    "try again later, or delete some"};
        case files::Fault::kDiskFull:
            return Error::of(CallError::kDiskFull);
        case files::Fault::kUpgrading:
            return Error::of(CallError::kUpgrading);
        case files::Fault::kUnknown:
            return Error::of(CallError::kUnknown);
        default:
            return Error::of(CallError::kUnavailable);
    }
}

// A request for a file until it is answered. Each public method serves one route.
class FileRequest : public Request, public std::enable_shared_from_this<FileRequest> {
public:
    FileRequest(FilesApi& api, Call call)
        : Request(api.authorizer, std::move(call)), api_(api), reader_(api.sets) {
        if (!names.empty()) {
            name_ = io::percent_decode(names.front()).value_or("");
            problem = files::is_file_name(name_) ? "" : concat("a file's name ", files::kNameForm);
        }
    }

    void list() {
        query();
        if (refuse_problem()) {
            return;
        }
        files::list(api_.sets, [self = shared_from_this()](const auto& all) {
            Json::array_t listed;
            for (const std::vector<files::Entry>& part : all.parts) {
                std::ranges::transform(part, std::back_inserter(listed), json_of_file);
            }
            std::ranges::sort(listed, {}, [](const Json& file) { return file.value("name", ""); });
            self->respond(ok({{"files", listed}, {"missing_sets", missing_sets(all.missing)}}));
        });
    }

    void show() {
        query();
        look_up([this](const files::Entry& entry) { respond(ok(json_of_file(entry))); });
    }

    void begin_upload() {
        constexpr std::size_t kSha256Digits = 64;
        constexpr std::size_t kKeyBytes = 32;
        query();
        JsonFields fields = body();
        fields.require("size");
        files::Upload upload;
        upload.file.name = name_;
        upload.file.size = fields.wide("size", 1, files::kFileBytesMax).value_or(0);
        upload.file.sha256 = absl::AsciiStrToLower(std::string(fields.text("sha256")));
        if (upload.file.sha256.size() != kSha256Digits || !from_hex(upload.file.sha256)) {
            fields.refuse("sha256", "must be 64 hexadecimal digits, as sha256sum prints them");
        }
        upload.file.key = crypto::random_bytes(kKeyBytes);
        upload.idle_ms = fields.wide("idle_s", 1, 3'600).value_or(120) * 1000;
        if (refuse_problem()) {
            return;
        }
        if (api_.level() < kLevelOfFiles) {
            refuse({409, "upgrading", needs_level("storing files")});
            return;
        }
        files::begin_upload(api_.sets, std::move(upload), answer_with_progress());
    }

    void upload_part() {
        JsonFields fields = query();
        fields.require("id");
        fields.require("offset");
        const files::FileId id = fields.wide("id", 1, UINT64_MAX).value_or(0);
        const std::uint64_t offset = fields.wide("offset", 0, files::kFileBytesMax).value_or(0);
        if (refuse_problem()) {
            return;
        }
        files::look_up(api_.sets, name_, [self = shared_from_this(), id, offset](auto found) {
            if (found && found->file.id == id) {
                self->store_part(std::move(*found), offset);
            } else {
                self->refuse_upload(found ? files::Fault::kNotFound : found.error());
            }
        });
    }

    void download() {
        query();
        look_up([this](files::Entry entry) {
            if (entry.is_stored) {
                send_block(std::move(entry.file), 0);
            } else {
                refuse({409, "uploading", concat("the upload of ", name_, " has not finished")});
            }
        });
    }

    // The file's revision is read before the jobs, and a job gives its file a new revision after
    // it is defined (files::pin). So either this sees the job, or the deletion meets a conflict and
    // starts over, or the job finds its file gone before it has chosen a device.
    void erase() {
        query();
        look_up([this](files::Entry entry) {
            shadow::Query needing{shadow::Query::Kind::kOpenJobs};
            needing.file = entry.file.id;
            api_.sets.read_all<shadow::Answer>(
                shadow::record_key_of(needing),
                [self = shared_from_this(), entry = std::move(entry)](const auto& jobs) {
                    self->erase_unless_needed(entry, jobs);
                });
        });
    }

private:
    // Calls `then` with the file or the upload, or else answers.
    void look_up(absl::AnyInvocable<void(files::Entry entry)> then) {
        if (refuse_problem()) {
            return;
        }
        files::look_up(api_.sets, name_,
                       [self = shared_from_this(), then = std::move(then)](auto found) mutable {
                           if (found) {
                               then(std::move(*found));
                           } else {
                               self->refuse(error_of_file(found.error(), self->name_));
                           }
                       });
    }

    void refuse_upload(files::Fault fault) {
        refuse(fault != files::Fault::kNotFound
                   ? error_of_file(fault, name_)
                   : Error{404, "not_found",
                           concat("this upload of ", name_,
                                  " was silent for too long, or was deleted or replaced by "
                                  "another: begin it again")});
    }

    files::TakeEntry answer_with_progress() {
        return [self = shared_from_this()](const files::Outcome& entry) {
            if (!entry) {
                self->refuse_upload(entry.error());
                return;
            }
            Json json = json_of_file(*entry);
            if (!entry->is_stored) {
                json["next_offset"] = entry->next_offset;
                json["part_bytes"] = files::kBlockBytes;
            }
            io::HttpResponse response = ok(json, entry->is_new ? 201 : 200);
            response.notes = {{"size", std::to_string(entry->file.size)},
                              {"sha256", entry->file.sha256}};
            self->respond(std::move(response));
        };
    }

    void store_part(files::Entry upload, std::uint64_t offset) {
        const files::File& file = upload.file;
        const auto index = static_cast<std::uint32_t>(offset / files::kBlockBytes);
        if (offset % files::kBlockBytes != 0 || offset >= file.size) {
            refuse(Error::invalid(concat("offset must be a multiple of ", files::kBlockBytes,
                                         " below the file's size, which is ", file.size)));
        } else if (http.body.size() != file.block_size(index)) {
            refuse(
                Error::invalid(concat("the part at this offset must have ", file.block_size(index),
                                      " bytes, but it has ", http.body.size())));
        } else if (upload.is_stored) {
            answer_with_progress()(std::move(upload));
        } else {
            files::upload_part(api_.sets, std::move(upload), index, std::move(http.body),
                               answer_with_progress());
        }
    }

    // Reads the next block once the client has taken most of those before it.
    void send_block(files::File file, std::uint32_t index) {
        constexpr MonoMs kLookAgainMs = 5;
        const auto self = shared_from_this();
        if (responder.gone() || index == file.block_count()) {
            return;
        }
        if (responder.unsent_bytes() > files::kBlockBytes) {
            api_.sets.after(kLookAgainMs, [self, file, index] { self->send_block(file, index); });
            return;
        }
        reader_.read_block(file.id, index, [self, file, index](const auto& block) {
            self->write_block(file, index, block);
        });
    }

    // After the first block, a failure ends the answer short of its Content-Length.
    void write_block(const files::File& file, std::uint32_t index,
                     const files::Read<files::Block>& block) {
        if (!block) {
            const bool is_gone = block.error() == files::ReadError::kNotFound;
            refuse(error_of_file(is_gone ? files::Fault::kNotFound : files::Fault::kUnavailable,
                                 name_));
            return;
        }
        if (index == 0) {
            io::HttpResponse head;
            head.content_type = "application/octet-stream";
            head.headers = {{"Content-Length", std::to_string(file.size)},
                            {"Content-Disposition", concat("attachment; filename=\"", name_, "\"")},
                            {"X-Content-Type-Options", "nosniff"}};
            responder.begin_stream(std::move(head));
        }
        if (responder.write(**block)) {
            send_block(file, index + 1);
        }
    }

    void erase_unless_needed(const files::Entry& entry, const Gathered<shadow::Answer>& all) {
        constexpr std::size_t kNamedJobsMax = 10;
        std::vector<std::string> jobs;
        for (const shadow::Answer& of_set : all.parts) {
            for (const Json& job : parse_json(of_set.json)) {
                jobs.push_back(text_under(job, "name"));
            }
        }
        std::ranges::sort(jobs);
        if (!jobs.empty()) {
            const auto named = std::span(jobs).first(std::min(jobs.size(), kNamedJobsMax));
            respond(ok({{"code", "in_use"},
                        {"jobs", jobs},
                        {"error",
                         concat("open jobs need the file ", name_, ": ", absl::StrJoin(named, ", "),
                                named.size() < jobs.size() ? " and more" : "",
                                "; cancel them, or wait until they have ended")}},
                       409));
        } else if (entry.is_stored && !all.missing.empty()) {
            refuse({503, "unavailable",
                    concat("nothing was done: set ", all.missing.front().value(),
                           " does not answer, and a job there may need the file; try again")});
        } else {
            files::erase(api_.sets, entry, [self = shared_from_this(), entry](files::Fault fault) {
                self->end_erasure(entry, fault);
            });
        }
    }

    void end_erasure(const files::Entry& entry, files::Fault fault) {
        constexpr int kConflictsMax = 8;
        if (fault == files::Fault::kConflict && ++conflicts_ <= kConflictsMax) {
            erase();
        } else if (fault == files::Fault::kNone) {
            io::HttpResponse response = ok(json_of_file(entry));
            response.notes = {{"sha256", entry.file.sha256}};
            respond(std::move(response));
        } else {
            refuse(error_of_file(fault, name_));
        }
    }

    FilesApi& api_;
    files::SetReader reader_;
    std::string name_;
    int conflicts_ = 0;
};

}  // namespace

void add_file_routes(FilesApi& api, Routes& routes) {
    const auto with = [&api](void (FileRequest::*serve)()) -> Handler {
        return [&api, serve](Call& call) {
            std::invoke(serve, std::make_shared<FileRequest>(api, std::move(call)));
        };
    };
    // The audit log has the beginning of an upload, which fixes its content, and not each part.
    constexpr Right kContent{access::Need::kOperate, Area::kDevices};
    // clang-format off
    routes.define("StoredFile", "{name! id! state!:stored|uploading size!:int sha256! md5 "
                                "created_ms!:int next_offset:int part_bytes:int}");
    routes.describe(kFileDescriptions);
    routes.add("reference/device-api.md", {
        {"GET /v1/files?limit", kReader, with(&FileRequest::list), "List stored files",
         "{files!:[StoredFile] missing_sets!:[int]}"},
        {"GET /v1/files/{file}", kReader, with(&FileRequest::show), "Show a file", "StoredFile"},
        {"PUT /v1/files/{file}", changes(Area::kDevices), with(&FileRequest::begin_upload),
         "Begin to upload a file", "StoredFile", "{size!:1..1073741824 sha256! idle_s:1..3600}"},
        {"PUT /v1/files/{file}/content?id! offset!:int", kContent, with(&FileRequest::upload_part),
         "Upload a part of a file", "StoredFile", "application/octet-stream"},
        {"GET /v1/files/{file}/content", kContent, with(&FileRequest::download), "Download a file",
         "application/octet-stream"},
        {"DELETE /v1/files/{file}", changes(Area::kDevices), with(&FileRequest::erase),
         "Delete a file", "StoredFile"},
    });
    // clang-format on
}

}  // namespace causeway::api
