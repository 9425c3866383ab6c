// What a backup says of itself: its head, before the data, and the manifest with checksums after
// the data, as values and as JSON (docs/formats/backup.md). Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/backup/backup_cut.h"

namespace causeway::backup {

inline constexpr std::uint64_t kFormat = 1;
inline constexpr std::string_view kCertificatesPart = "certificates";

struct Head {
    std::uint64_t format = kFormat;
    std::string program;     // the version that wrote it
    std::string base;        // the id of the backup that its logs go on from; empty: it is full
    bool keeps_log = false;  // it was made with --incremental: the next may go on from it
    bool certificates = false;
    node::BackupCut cut;

    template <typename Self, typename Visit>
    static void each(Self& self, Visit visit) {
        visit(0, "format", self.format);
        visit(0, "program", self.program);
        visit(0, "base", self.base);
        visit(0, "keeps_log", self.keeps_log);
        visit(0, "certificates", self.certificates);
        visit(0, "cut", self.cut);
    }
};

struct PartSum {
    std::string name;
    std::uint64_t bytes = 0;
    std::string sha256;  // hexadecimal

    bool operator==(const PartSum&) const = default;
    template <typename Self, typename Visit>
    static void each(Self& self, Visit visit) {
        visit(0, "name", self.name);
        visit(0, "bytes", self.bytes);
        visit(0, "sha256", self.sha256);
    }
};
using Manifest = std::vector<PartSum>;

std::string json_of(const node::BackupCut& cut);
std::string json_of(const Head& head);
std::string json_of(const Manifest& manifest);
// False: `text` is no JSON of that shape. Keys that are missing or not known are ignored.
bool parse(std::string_view text, node::BackupCut& out);
bool parse(std::string_view text, Manifest& out);
// Errors: the head is of a later format or malformed, or its sets do not fit together.
Result<Head> parse_head(std::string_view text);

// The names of the backup's parts, in their order.
std::vector<std::string> parts_of(const Head& head);
// The sums over the cut's sets, with the highest format level.
node::CutContentCounts totals_of(const node::BackupCut& cut);
// Error: the backup's format level is above `known`, the highest that the program knows.
Result<> check_level(const Head& head, std::uint32_t known);
// Whether every log in `head` begins where that set ends in `base`.
bool follows(const Head& head, const Head& base);
// Whether the path, appended to a folder, stays inside that folder.
bool is_plain_path(std::string_view path);

}  // namespace causeway::backup
