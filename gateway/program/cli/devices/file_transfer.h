// Moves a file between this machine and the hub, in parts and with progress on stderr, for
// `causeway file` and `causeway job start --file`. Waits; main thread.
#pragma once

#include <string>

#include "gateway/program/cli/shared/queue_call.h"

namespace causeway::root::file_cli {

struct Transfer {
    std::string api;
    std::string name;  // in the hub
    std::string path;  // on this machine
};

// Returns the last part of the path, with _ for each character that a file's name may not have.
[[nodiscard]] std::string name_for_path(const std::string& path);

// Returns the stored file as the API shows it, with "uploaded": false if the hub had it already.
// It goes on by itself after a change of leader or a restart of the hub. Null: it failed, and
// stderr says why.
[[nodiscard]] nlohmann::json upload(const Transfer& transfer);
// Returns a sentence on what upload() has done.
[[nodiscard]] std::string upload_text(const nlohmann::json& file);

// If the plan of a job has "file_path", replaces that by "file" and, unless it is a dry run,
// uploads the file once the hub has checked the plan. False: it failed, and stderr says why.
[[nodiscard]] bool upload_for_job(const queue_cli::Call& call, nlohmann::json& plan);

// Returns the file as the API shows it. The path is written only once the SHA-256 is verified.
// Null: it failed, and stderr says why.
[[nodiscard]] nlohmann::json download(const Transfer& transfer);

}  // namespace causeway::root::file_cli
