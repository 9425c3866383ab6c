// Decides whether a device may have a file now, by reads that pass no log. The device needs an
// open command with that file. Over HTTP the signature of the URL stands in for its login. Loop
// thread.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>

#include <absl/functional/any_invocable.h>
#include <tl/expected.hpp>

#include "core/shadow/file_url.h"
#include "gateway/devices/downloads/refusal.h"
#include "gateway/files/store/reader.h"

namespace causeway::net {

class Shard;

class DownloadChecks {
public:
    using SharedFile = std::shared_ptr<const files::File>;
    struct Claim {
        std::string device;
        std::string command;
        std::optional<shadow::FileUrl> url{};  // missing if a login speaks for the device
        std::string host{};                    // of the client
        SharedFile known{};                    // a file that need not be read again; may be null
    };
    using Verdict = tl::expected<SharedFile, downloads::Refusal>;
    using Take = absl::AnyInvocable<void(Verdict verdict)>;

    // Both must outlive this object.
    DownloadChecks(Shard& shard, files::Reader& reader) : shard_(shard), reader_(reader) {}

    // Whether further checks would take the reads that logins need.
    [[nodiscard]] bool is_crowded() const { return running_ >= kRunningMax; }
    // Calls `take` once, later. If a set does not answer, the refusal is temporary.
    void check(Claim claim, Take take);

private:
    static constexpr std::size_t kRunningMax = 256;

    struct Check {
        Claim claim;
        Take take;
    };
    using Running = std::unique_ptr<Check>;
    using Step = void (DownloadChecks::*)(Running check);

    // Makes the file Claim::known, and goes on with `next`.
    void find_file(Running check, files::FileId id, Step next);
    void verify_signature(Running check);
    void find_command(Running check);
    void find_device(Running check);
    void grant(Running check);
    void finish(Running check, Verdict verdict);
    void refuse(Running check, int status, std::string why);

    Shard& shard_;
    files::Reader& reader_;
    std::size_t running_ = 0;
};

}  // namespace causeway::net
