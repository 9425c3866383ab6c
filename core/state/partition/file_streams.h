// Applies what is special about the streams of stored files (core/streaming/file_stream.h): it
// admits an upload only if the file fits, and deletes an upload that has gone silent. A file's only
// partition is in the home of its name, so one set decides all of that. Apply thread only.
#pragma once

#include <functional>
#include <set>
#include <string>

#include "core/state/partition/decisions.h"
#include "core/state/partition/stream_bytes.h"

namespace causeway::state {

class FileStreams {
public:
    struct Uses {
        const StreamDefinitions& definitions;
        const Partitions& partitions;
        const StreamDiskUsage& disk_usage;
        const streaming::Totals& totals;
        StreamLifecycle& lifecycle;
    };
    FileStreams(const Context& context, const Uses& uses) : context_(context), uses_(uses) {}
    // Call it after the definitions are loaded.
    void load();

    // Creates, changes or deletes a file's stream. A new one is refused with kTooLarge if the file
    // does not fit, and with kTooMany while the set has kUploadsMax unfinished uploads.
    streaming::Answer define(const streaming::Define& command);

    void erase_silent_uploads();
    [[nodiscard]] SetMs next_timer() const;

private:
    // Returns when the upload is deleted unless it gets a block; 0: this set has no such upload.
    [[nodiscard]] SetMs deadline_of(const std::string& name) const;
    [[nodiscard]] bool has_capacity_for(const streaming::Settings& settings) const;

    const Context& context_;
    Uses uses_;
    // The names of this set's unfinished uploads, and perhaps of some that have ended or moved.
    std::set<std::string, std::less<>> uploads_;
};

}  // namespace causeway::state
