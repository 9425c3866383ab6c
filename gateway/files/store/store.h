// Stores, lists and deletes files, over a loop's SetClient, whose header has the rules for
// callbacks. Each file is an internal stream whose records are its blocks (docs/formats/files.md).
// Nothing is kept between calls, so any node can take any step of an upload. Deterministic.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/streaming/model.h"
#include "gateway/calls/set_client.h"
#include "gateway/files/store/reader.h"

namespace causeway::files {

// Besides the faults that a function names, each may end in kUnavailable, and one that changes
// something in kUnknown, kUpgrading or kDiskFull.
using streaming::Fault;

// A file, or an unfinished upload of one, which lacks the MD5.
struct Entry {
    File file;
    bool is_stored = false;
    bool is_new = false;  // begin_upload() has just made it
    // The offset of the next part of an upload. Only begin_upload() and upload_part() set it.
    std::uint64_t next_offset = 0;
    streaming::Definition stream{};
};
using Outcome = tl::expected<Entry, Fault>;
using TakeEntry = absl::AnyInvocable<void(Outcome entry)>;

// Asks the home of the name. The fault is kNotFound if it has neither such a file nor an upload.
void look_up(SetClient& sets, std::string_view name, TakeEntry take);
// Each set answers with its files and uploads.
void list(SetClient& sets, SetClient::TakeAll<std::vector<Entry>> take);

struct Upload {
    File file;                  // with its name, its size, the expected SHA-256 and a new key
    std::uint64_t idle_ms = 0;  // The upload is deleted when it has got no block for this long.
};
// Answers with a file or an upload that has this name and content, and begins an upload if there
// is neither. That replaces an unfinished upload of other content. Faults: kExists if a stored file
// of this name has other content, kTooLarge if there is no room, and kTooMany.
void begin_upload(SetClient& sets, Upload upload, TakeEntry take);

// Stores the block with this index, unless the upload has it. The last block finishes the file.
// Precondition: `bytes` has the size of that block. Faults: kOutOfSequence if an earlier block is
// missing, kNotFound if the upload is gone, kFull, and kInvalid if the finished file has another
// SHA-256 than expected. At kFull, kDiskFull and kInvalid the upload is deleted.
void upload_part(SetClient& sets, Entry upload, std::uint32_t index, std::string bytes,
                 TakeEntry take);

// Gives the file a new revision, so that an erase() that began earlier fails. Call it when the job
// with this id is defined. The fault is kNotFound if the file is gone.
void pin(SetClient& sets, FileId id, std::string job_id, TakeEntry take);

// Deletes a file or an upload. Faults: kConflict if it has changed since `entry` was read, and
// kNotFound.
void erase(SetClient& sets, const Entry& entry, absl::AnyInvocable<void(Fault fault)> done);

// The Reader of one loop. It sends no commands, and must not outlive `sets`.
class SetReader final : public Reader {
public:
    explicit SetReader(SetClient& sets) : sets_(sets) {}

    void find(std::string_view name, TakeFile take) override;
    void find(FileId id, TakeFile take) override;
    void read_block(FileId id, std::uint32_t index, TakeBlock take) override;

private:
    SetClient& sets_;
};

}  // namespace causeway::files
