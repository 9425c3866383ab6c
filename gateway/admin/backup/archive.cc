#include "gateway/admin/backup/archive.h"

#include <utility>

#include <openssl/evp.h>

#include "core/base/check.h"
#include "core/base/digits.h"
#include "core/base/encoding.h"
#include "core/base/hash.h"

namespace causeway::backup {
namespace {

constexpr std::string_view kBeginMark = "causeway backup\n";
constexpr std::size_t kFrameHeadBytes = 17;

// Each goes on from the one before, so that no frame can be left out or come from another backup.
std::uint64_t checksum_of(char kind, std::string_view payload, std::uint64_t before) {
    return hash64(payload, before + static_cast<unsigned char>(kind));
}

}  // namespace

PartSums::PartSums() : digest_(EVP_MD_CTX_new(), EVP_MD_CTX_free) {}

void PartSums::add(const std::string& part, std::string_view piece, bool last) {
    bool done = bytes_ != 0 || EVP_DigestInit_ex(digest_.get(), EVP_sha256(), nullptr) == 1;
    done = done && EVP_DigestUpdate(digest_.get(), piece.data(), piece.size()) == 1;
    bytes_ += piece.size();
    if (done && last) {
        std::string sum(32, '\0');
        done = EVP_DigestFinal_ex(digest_.get(), reinterpret_cast<unsigned char*>(sum.data()),
                                  nullptr) == 1;
        manifest_.push_back({part, std::exchange(bytes_, 0), to_hex(sum)});
    }
    CW_CHECK(done, "libcrypto computes SHA-256");
}

Result<> ArchiveWriter::begin(const Head& head) {
    return put(kBeginMark).and_then([&] { return frame('H', json_of(head)); });
}

Result<> ArchiveWriter::add(const std::string& part, std::string_view piece, bool last) {
    sums_.add(part, piece, last);
    return frame(last ? 'L' : 'P', piece);
}

Result<> ArchiveWriter::end() {
    return frame('M', json_of(sums_.manifest())).and_then([this] { return put(kEndMark); });
}

// The size stands twice: a damaged one would look like a backup that was cut short.
Result<> ArchiveWriter::frame(char kind, std::string_view payload) {
    if (payload.size() > kFrameBytesMax) {
        return fail("a piece of " + std::to_string(payload.size()) + " bytes fits no backup");
    }
    checksum_ = checksum_of(kind, payload, checksum_);
    std::string front(1, kind);
    ByteWriter out(front);
    out.u32(static_cast<std::uint32_t>(payload.size()));
    out.u32(~static_cast<std::uint32_t>(payload.size()));
    out.u64(checksum_);
    return put(front).and_then([&] { return put(payload); });
}

Result<> ArchiveWriter::put(std::string_view bytes) {
    bytes_ += bytes.size();
    return write_(bytes);
}

Result<ArchiveReader> ArchiveReader::open(std::string name, Read read) {
    ArchiveReader reader(std::move(name), std::move(read));
    const auto mark = reader.get(kBeginMark.size(), "its head");
    if (!mark) {
        return tl::unexpected(mark.error());
    }
    if (*mark != kBeginMark) {
        return fail(reader.name_ +
                    " is no backup, or damaged at its beginning; unpack it if it is compressed");
    }
    const auto first = reader.frame("H", "its head");
    if (!first) {
        return tl::unexpected(first.error());
    }
    auto head = parse_head(first->payload);
    if (!head) {
        return fail(reader.name_ + ": " + head.error().message);
    }
    reader.head_ = std::move(*head);
    return reader;
}

Result<Manifest> ArchiveReader::read_all(const Take& take) {
    PartSums sums;
    for (const std::string& part : parts_of(head_)) {
        for (bool last = false; !last;) {
            const auto piece = frame("PL", part);
            if (!piece) {
                return tl::unexpected(piece.error());
            }
            last = piece->kind == 'L';
            sums.add(part, piece->payload, last);
            if (auto taken = take(part, piece->payload, last); !taken) {
                return tl::unexpected(taken.error());
            }
        }
    }
    const std::string where = "its manifest";
    const std::uint64_t at = bytes_;
    const auto text = frame("M", where);
    const auto mark = text.and_then([&](const Frame&) { return get(kEndMark.size(), where); });
    if (!mark) {
        return tl::unexpected(mark.error());
    }
    Manifest manifest;
    if (!parse(text->payload, manifest) || manifest != sums.manifest() || *mark != kEndMark) {
        return broken("damaged", at, where);
    }
    if (const auto more = read_(1); more && !more->empty()) {
        return fail(name_ + " goes on behind the end of the backup, at byte " +
                    std::to_string(bytes_) + ": give one backup at a time");
    }
    return manifest;
}

Result<ArchiveReader::Frame> ArchiveReader::frame(std::string_view kinds,
                                                  const std::string& where) {
    const std::uint64_t at = bytes_;
    const auto front = get(kFrameHeadBytes, where);
    if (!front) {
        return tl::unexpected(front.error());
    }
    ByteReader in(*front);
    const auto kind = static_cast<char>(in.u8());
    const std::uint32_t size = in.u32();
    if (in.u32() != ~size || size > kFrameBytesMax || kinds.find(kind) == std::string_view::npos) {
        return broken("damaged", at, where);
    }
    auto payload = get(size, where);
    if (!payload) {
        return tl::unexpected(payload.error());
    }
    checksum_ = checksum_of(kind, *payload, checksum_);
    if (in.u64() != checksum_) {
        return broken("damaged", at, where);
    }
    return Frame{kind, std::move(*payload)};
}

Result<std::string> ArchiveReader::get(std::size_t size, const std::string& where) {
    auto bytes = read_(size);
    bytes_ += bytes ? bytes->size() : 0;
    if (bytes && bytes->size() < size) {
        return broken("cut short", bytes_, where);
    }
    return bytes;
}

tl::unexpected<Error> ArchiveReader::broken(std::string_view how, std::uint64_t at,
                                            const std::string& where) const {
    return fail(name_ + " is " + std::string(how) + " behind byte " + std::to_string(at) + ", in " +
                where + ": take another copy of it, or an earlier backup");
}

}  // namespace causeway::backup
