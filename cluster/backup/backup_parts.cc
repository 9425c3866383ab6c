#include "cluster/backup/backup_parts.h"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <utility>

#include "core/base/encoding.h"
#include "core/raft/types.h"

namespace causeway::node {
namespace {

// A piece is small, so that heartbeats do not wait behind it on a link.
constexpr std::uint64_t kCutPieceBytes = 256U << 10;

auto no_piece_error(std::uint64_t at) { return fail("there is no piece at " + std::to_string(at)); }

std::uint64_t next_piece_offset(std::uint64_t at, std::uint64_t size) {
    return size - at > kCutPieceBytes ? at + kCutPieceBytes : 0;
}

BackupPartReader make_file_part(std::string path, std::uint64_t size) {
    return [path = std::move(path), size](std::uint64_t at) -> Result<BackupPartPiece> {
        if (at > size) {
            return no_piece_error(at);
        }
        std::string bytes(std::min(size - at, kCutPieceBytes), '\0');
        std::ifstream file(path, std::ios::binary);
        file.seekg(static_cast<std::streamoff>(at));
        if (!file.read(bytes.data(), static_cast<std::streamsize>(bytes.size()))) {
            return fail(path + " cannot be read, or was removed during the backup");
        }
        return BackupPartPiece{std::move(bytes), next_piece_offset(at, size)};
    };
}

std::uint64_t count_messages(const std::vector<QueueStatus>& queues) {
    std::uint64_t messages = 0;
    for (const QueueStatus& queue : queues) {
        messages += queue.messages;
    }
    return messages;
}

}  // namespace

BackupPartReader make_text_part(std::string text) {
    return [text = std::move(text)](std::uint64_t at) -> Result<BackupPartPiece> {
        if (at > text.size()) {
            return no_piece_error(at);
        }
        return BackupPartPiece{text.substr(at, kCutPieceBytes), next_piece_offset(at, text.size())};
    };
}

BackupPartReader make_state_part(std::unique_ptr<state::SnapshotReader> reader) {
    return [reader = std::move(reader), last = state::SnapshotPosition{},
            more = true](std::uint64_t at) mutable -> Result<BackupPartPiece> {
        if (at == last.number) {
            reader->seek(last);
        } else if (!more || at != reader->position().number) {
            return no_piece_error(at);
        }
        last = reader->position();
        BackupPartPiece piece;
        more = reader->next(piece.bytes, kCutPieceBytes);
        piece.next_position = more ? at + 1 : 0;
        return piece;
    };
}

BackupPartReader make_log_part(const wal::Log& log, const SetInBackupCut& set) {
    return [&log, group = GroupId(static_cast<std::uint32_t>(set.set)),
            since = set.incremental_base_index, count = set.index - set.incremental_base_index](
               std::uint64_t at) -> Result<BackupPartPiece> {
        if (at >= count) {
            return at == 0 ? Result<BackupPartPiece>() : no_piece_error(at);
        }
        const auto entries = log.read(group, Index(since + at + 1), kCutPieceBytes);
        if (!entries && entries.error().fault != wal::LogFault::kNotFound) {
            return fail("the log cannot be read: " + entries.error().text());
        }
        if (!entries || entries->empty()) {
            return fail("the log had to make room meanwhile; the next backup copies the state");
        }
        BackupPartPiece piece;
        ByteWriter out(piece.bytes);
        for (auto entry = entries->begin(); entry != entries->end() && at < count; ++entry, ++at) {
            const auto kind = static_cast<raft::EntryKind>(entry->flags);
            out.varint(entry->index.value());
            out.string(kind == raft::EntryKind::kCommand ? entry->payload.view() : "");
        }
        piece.next_position = at < count ? at : 0;
        return piece;
    };
}

Result<PartReadersByName> make_file_parts(const RuleAndAuditFiles& files, const std::string& node) {
    namespace fs = std::filesystem;
    const std::string folder = folder_of_node(node);
    PartReadersByName parts;
    for (const RuleAndAuditFiles::RuleFile& file : files.rule_files) {
        parts[folder + "/rules/" + file.relative_path] = make_text_part(file.text);
    }
    std::error_code error;
    for (fs::directory_iterator at(files.audit_dir, error);
         !error && at != fs::directory_iterator(); at.increment(error)) {
        std::error_code no_file;
        if (const std::uint64_t size = at->file_size(no_file); !no_file) {
            parts[folder + "/audit/" + at->path().filename().string()] =
                make_file_part(at->path(), size);
        }
    }
    // A node without an API has no audit log.
    if (error && error != std::errc::no_such_file_or_directory) {
        return fail(files.audit_dir + " cannot be read: " + error.message());
    }
    return parts;
}

CutContentCounts count_content(const state::Machine& machine) {
    const state::Statistics all = machine.statistics();
    CutContentCounts content;
    content.format_level = machine.limits().level;
    content.sessions = all.sessions;
    content.subscriptions = all.subscriptions;
    content.inbox_messages = all.inbox_messages;
    content.retained_messages = all.retained_messages;
    content.queue_messages = count_messages(all.queues);
    content.outbox_messages = count_messages(all.outboxes);
    content.devices = all.records;
    for (const state::PeerStatus& peer : all.peers) {
        content.peer_channels.push_back({peer.set.value(), peer.made, peer.acked, peer.accepted});
    }
    return content;
}

}  // namespace causeway::node
