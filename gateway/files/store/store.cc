#include "gateway/files/store/store.h"

#include <algorithm>
#include <memory>
#include <utility>

#include <absl/strings/ascii.h>

#include "core/base/concat.h"
#include "core/base/digits.h"
#include "core/streaming/batch.h"
#include "core/streaming/file_stream.h"
#include "gateway/files/store/digests.h"
#include "gateway/streams/client/calls.h"

namespace causeway::files {
namespace {

using partitions::Calls;
using streaming::Settings;
using streaming::View;
using TakeFault = absl::AnyInvocable<void(Fault fault)>;

constexpr std::string_view kOwner = "@files";
// A change that meets a concurrent one starts over, at most this often.
constexpr int kTriesMax = 8;

// A stream's id holds the slot of its name, where a file's partition lives too.
Slot slot_of_file(FileId id) { return Slot(static_cast<std::uint16_t>(id % kSlots)); }

std::string attribute_of(const Settings& settings, std::string_view name) {
    const auto found = std::ranges::find(settings.foreign, name, &streaming::ForeignSetting::name);
    return found == settings.foreign.end() ? std::string() : found->value;
}

void set_attribute(Settings& settings, const std::string& name, std::string value) {
    std::erase_if(settings.foreign, [&name](const auto& one) { return one.name == name; });
    settings.foreign.push_back({name, std::move(value)});
}

Entry entry_of(streaming::Definition stream) {
    const Settings& settings = stream.settings;
    Entry entry{.file = {.id = stream.id,
                         .name = stream.name.substr(streaming::kFileStreamPrefix.size()),
                         .size = settings.retention_bytes.value_or(0),
                         .sha256 = attribute_of(settings, "sha256"),
                         .md5 = attribute_of(settings, "md5"),
                         .key = attribute_of(settings, "key"),
                         .created_ms = stream.created_at},
                .is_stored = !streaming::is_upload(stream)};
    entry.stream = std::move(stream);
    return entry;
}

// An upload that has all its blocks is finished by sending the last one again.
Entry with_progress(Entry upload, streaming::Offset blocks) {
    upload.next_offset =
        std::min<std::uint64_t>(blocks, upload.file.block_count() - 1) * kBlockBytes;
    return upload;
}

void find_stream(SetClient& sets, Slot slot, std::string name, TakeEntry take) {
    Calls(sets).read(slot, streaming::FindStream{std::move(name)},
                     [take = std::move(take)](View view) mutable {
                         if (view.fault != Fault::kNone) {
                             take(tl::unexpected(view.fault));
                         } else if (view.definitions.empty() ||
                                    !streaming::is_file_stream(view.definitions.front().name)) {
                             take(tl::unexpected(Fault::kNotFound));
                         } else {
                             take(entry_of(std::move(view.definitions.front())));
                         }
                     });
}

void look_up_id(SetClient& sets, FileId id, TakeEntry take) {
    find_stream(sets, slot_of_file(id), concat(streaming::kStreamIdPrefix, id), std::move(take));
}

void define(SetClient& sets, const streaming::Define& command, TakeFault done) {
    Calls(sets).call(slot_of(command.name), command,
                     [done = std::move(done)](const streaming::Answer& answer) mutable {
                         // A set below level 22 refuses the name, and kFull means that the
                         // channel to another set is full.
                         done(answer.fault == Fault::kInvalid ? Fault::kUpgrading
                              : answer.fault == Fault::kFull  ? Fault::kUnavailable
                                                              : answer.fault);
                     });
}

struct StoredBlock {
    std::string digest_state;
    std::string bytes;
};
using TakeStoredBlock = absl::AnyInvocable<void(tl::expected<StoredBlock, Fault> block)>;

// The fault is kOutOfSequence if the stream does not have that block.
void fetch_block(SetClient& sets, FileId id, std::uint32_t index, TakeStoredBlock take) {
    const streaming::Fetch fetch{.partitions = {{{id, 0}, index, 1}}, .bytes_max = 1};
    Calls(sets).read(slot_of_file(id), fetch, [index, take = std::move(take)](View view) mutable {
        const Fault fault = view.fetched.empty() ? Fault::kUnavailable : view.fetched.front().fault;
        if (fault != Fault::kNone && fault != Fault::kOutOfRange) {
            take(tl::unexpected(fault));
            return;
        }
        tl::expected<StoredBlock, Fault> block = tl::unexpected(Fault::kOutOfSequence);
        const auto read = streaming::read_records(
            view.fetched.front().batches, [&](const streaming::BatchRecord& record) {
                if (record.offset == index && record.key.value_or("").size() == kDigestStateBytes) {
                    block = StoredBlock{std::string(record.key.value_or("")),
                                        std::string(record.value.value_or(""))};
                }
                return false;
            });
        take(read ? std::move(block) : tl::unexpected(Fault::kUnavailable));
    });
}

void list_set(SetClient& sets, GroupId set, std::vector<Entry> entries,
              SetClient::Tell<std::vector<Entry>> tell) {
    const streaming::ListStreams query{entries.empty() ? std::string(streaming::kFileStreamPrefix)
                                                       : entries.back().stream.name};
    Calls(sets).read(
        set, query,
        [&sets, set, entries = std::move(entries), tell = std::move(tell)](View view) mutable {
            // A leader of an older release answers with its other streams.
            const auto others = std::erase_if(view.definitions, [](const auto& stream) {
                return !streaming::is_file_stream(stream.name);
            });
            for (streaming::Definition& stream : view.definitions) {
                entries.push_back(entry_of(std::move(stream)));
            }
            if (view.fault != Fault::kNone) {
                tell(tl::unexpected(CallError::kUnavailable));
            } else if (view.more && others == 0) {
                list_set(sets, set, std::move(entries), std::move(tell));
            } else {
                tell(std::move(entries));
            }
        });
}

// One call of begin_upload(), until it is answered.
class UploadStart : public std::enable_shared_from_this<UploadStart> {
public:
    UploadStart(SetClient& sets, Upload wanted, TakeEntry take)
        : sets_(sets), wanted_(std::move(wanted)), take_(std::move(take)) {}

    void look() {
        if (++tries_ > kTriesMax) {
            take_(tl::unexpected(Fault::kUnavailable));
            return;
        }
        look_up(sets_, wanted_.file.name,
                [self = shared_from_this()](Outcome found) { self->decide(std::move(found)); });
    }

private:
    void decide(Outcome found) {
        if (!found && found.error() == Fault::kNotFound) {
            create();
        } else if (found && (found->file.size != wanted_.file.size ||
                             found->file.sha256 != wanted_.file.sha256)) {
            if (found->is_stored) {
                take_(tl::unexpected(Fault::kExists));
            } else {
                erase(sets_, *found, look_again());
            }
        } else if (found && !found->is_stored) {
            found->is_new = found->file.key == wanted_.file.key;
            read_progress(std::move(*found));
        } else {
            take_(std::move(found));
        }
    }

    void create() {
        Settings settings;
        settings.partitions = 1;
        settings.deletes = false;
        settings.retention_ms = wanted_.idle_ms;
        settings.retention_bytes = wanted_.file.size;
        settings.retention_kind = streaming::RetentionKind::kWritten;
        settings.foreign = {{"sha256", wanted_.file.sha256}, {"key", wanted_.file.key}};
        settings.holder = kOwner;
        const std::string name = concat(streaming::kFileStreamPrefix, wanted_.file.name);
        define(sets_, {name, 0, std::move(settings)}, look_again());
    }

    TakeFault look_again() {
        return [self = shared_from_this()](Fault fault) {
            if (fault == Fault::kNone || fault == Fault::kExists || fault == Fault::kConflict ||
                fault == Fault::kNotFound) {
                self->look();
            } else {
                self->take_(tl::unexpected(fault));
            }
        };
    }

    void read_progress(Entry upload) {
        const FileId id = upload.file.id;
        Calls(sets_).read(
            slot_of_file(id), streaming::ListPartitions{id},
            [self = shared_from_this(), upload = std::move(upload)](const View& view) {
                if (view.partitions.empty()) {
                    self->look();
                } else {
                    self->take_(with_progress(upload, view.partitions.front().end));
                }
            });
    }

    SetClient& sets_;
    Upload wanted_;
    TakeEntry take_;
    int tries_ = 0;
};

// One call of upload_part(), until it is answered. Each block is stored with the state of the
// digests after it, which is computed from the state of the stored block before it. So the digests
// are those of what the hub holds, whoever sent which block how often.
class PartUpload : public std::enable_shared_from_this<PartUpload> {
public:
    PartUpload(SetClient& sets, Entry upload, std::uint32_t index, TakeEntry take)
        : sets_(sets), upload_(std::move(upload)), index_(index), take_(std::move(take)) {}

    void store(std::string bytes) {
        if (index_ == 0) {
            append({}, bytes);
            return;
        }
        fetch_block(sets_, upload_.file.id, index_ - 1,
                    [self = shared_from_this(), bytes = std::move(bytes)](const auto& before) {
                        if (before) {
                            self->append(before->digest_state, bytes);
                        } else {
                            self->take_(tl::unexpected(before.error()));
                        }
                    });
    }

private:
    void append(std::string_view state_before, std::string_view bytes) {
        const File& file = upload_.file;
        const std::string state =
            digest_state_after(state_before, std::uint64_t{index_} * kBlockBytes, bytes, file.size);
        streaming::BatchBuilder builder;
        builder.add({.key = state, .value = bytes, .headers = {}});
        std::string batch = builder.finish();
        streaming::place_batch(index_, batch);
        Calls(sets_).call(
            slot_of_file(file.id), streaming::Append{{file.id, 0}, batch},
            [self = shared_from_this()](const streaming::Answer& answer) { self->go_on(answer); });
    }

    void go_on(const streaming::Answer& answer) {
        if (answer.fault == Fault::kFull || answer.fault == Fault::kDiskFull) {
            give_up(answer.fault);
        } else if (answer.end <= index_) {
            take_(tl::unexpected(answer.fault));
        } else if (answer.end < upload_.file.block_count()) {
            take_(with_progress(upload_, answer.end));
        } else {
            fetch_block(sets_, upload_.file.id, upload_.file.block_count() - 1,
                        [self = shared_from_this()](const auto& last) {
                            if (last) {
                                self->finish(last->digest_state);
                            } else {
                                self->take_(tl::unexpected(last.error()));
                            }
                        });
        }
    }

    void finish(std::string_view digests) {
        if (sha256_in(digests) != upload_.file.sha256) {
            give_up(Fault::kInvalid);
            return;
        }
        Settings settings = upload_.stream.settings;
        settings.retention_ms.reset();
        set_attribute(settings, "md5", md5_in(digests));
        define(sets_, {upload_.stream.name, upload_.stream.revision, std::move(settings)},
               [self = shared_from_this()](Fault fault) {
                   // A conflict means that another request has finished or replaced the upload.
                   if (fault == Fault::kNone || fault == Fault::kConflict) {
                       look_up_id(self->sets_, self->upload_.file.id, std::move(self->take_));
                   } else {
                       self->take_(tl::unexpected(fault));
                   }
               });
    }

    // If the deletion fails, the upload's set deletes it once it has been silent for long enough.
    void give_up(Fault why) {
        erase(sets_, upload_, [self = shared_from_this(), why](Fault /*fault*/) {
            self->take_(tl::unexpected(why));
        });
    }

    SetClient& sets_;
    Entry upload_;
    std::uint32_t index_;
    TakeEntry take_;
};

void try_to_pin(SetClient& sets, FileId id, std::string job_id, int tries, TakeEntry take) {
    auto change = [&sets, id, job_id = std::move(job_id), tries,
                   take = std::move(take)](Outcome found) mutable {
        if (!found || tries == kTriesMax) {
            take(tl::unexpected(found ? Fault::kUnavailable : found.error()));
            return;
        }
        Settings settings = found->stream.settings;
        set_attribute(settings, "job", job_id);
        define(sets, {found->stream.name, found->stream.revision, std::move(settings)},
               [&sets, id, job_id, tries, found, take = std::move(take)](Fault fault) mutable {
                   if (fault == Fault::kConflict) {
                       try_to_pin(sets, id, std::move(job_id), tries + 1, std::move(take));
                   } else {
                       take(fault == Fault::kNone ? std::move(found) : tl::unexpected(fault));
                   }
               });
    };
    look_up_id(sets, id, std::move(change));
}

ReadError read_error_of(Fault fault) {
    return fault == Fault::kNotFound || fault == Fault::kOutOfSequence ? ReadError::kNotFound
                                                                       : ReadError::kUnavailable;
}

TakeEntry only_stored(Reader::TakeFile take) {
    return [take = std::move(take)](Outcome found) mutable {
        if (found && found->is_stored) {
            take(std::move(found->file));
        } else {
            take(tl::unexpected(found ? ReadError::kNotFound : read_error_of(found.error())));
        }
    };
}

}  // namespace

bool is_file_name(std::string_view name) {
    constexpr std::size_t kNameBytesMax = 128;
    return !name.empty() && name.size() <= kNameBytesMax && name != "." && name != ".." &&
           std::ranges::all_of(name, [](unsigned char c) {
               return absl::ascii_isalnum(c) || c == '_' || c == '.' || c == ':' || c == '-';
           });
}

void look_up(SetClient& sets, std::string_view name, TakeEntry take) {
    const std::string stream = concat(streaming::kFileStreamPrefix, name);
    find_stream(sets, slot_of(stream), stream, std::move(take));
}

void list(SetClient& sets, SetClient::TakeAll<std::vector<Entry>> take) {
    sets.ask_all<std::vector<Entry>>(
        [&sets](GroupId set, SetClient::Tell<std::vector<Entry>> tell) {
            list_set(sets, set, {}, std::move(tell));
        },
        std::move(take));
}

void begin_upload(SetClient& sets, Upload upload, TakeEntry take) {
    std::make_shared<UploadStart>(sets, std::move(upload), std::move(take))->look();
}

void upload_part(SetClient& sets, Entry upload, std::uint32_t index, std::string bytes,
                 TakeEntry take) {
    std::make_shared<PartUpload>(sets, std::move(upload), index, std::move(take))
        ->store(std::move(bytes));
}

void pin(SetClient& sets, FileId id, std::string job_id, TakeEntry take) {
    try_to_pin(sets, id, std::move(job_id), 0, std::move(take));
}

void erase(SetClient& sets, const Entry& entry, TakeFault done) {
    Settings settings = entry.stream.settings;
    settings.retention_ms = 0;
    define(sets, {entry.stream.name, entry.stream.revision, std::move(settings)}, std::move(done));
}

void SetReader::find(std::string_view name, TakeFile take) {
    look_up(sets_, name, only_stored(std::move(take)));
}

void SetReader::find(FileId id, TakeFile take) {
    look_up_id(sets_, id, only_stored(std::move(take)));
}

void SetReader::read_block(FileId id, std::uint32_t index, TakeBlock take) {
    fetch_block(sets_, id, index, [take = std::move(take)](auto block) mutable {
        if (block) {
            take(std::make_shared<const std::string>(std::move(block->bytes)));
        } else {
            take(tl::unexpected(read_error_of(block.error())));
        }
    });
}

}  // namespace causeway::files
