#include "core/tlsrecord/record_layer.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"

namespace causeway::tlsrecord {
namespace {

constexpr std::uint8_t kWarning = 1;
constexpr std::uint8_t kFatal = 2;
constexpr std::uint8_t kClientHello = 1;
constexpr std::uint8_t kKeyUpdate = 24;
constexpr std::uint32_t kClientHelloBytesMax = 128 * 1024;
constexpr std::size_t kMasterSecretBytes = 48;
constexpr std::size_t kRandomBytes = 32;

// In OpenSSL's words, so that a log reads the same whoever has the connection.
const char* why_unreadable(Alert alert) {
    switch (alert) {
        case Alert::kBadRecordMac:
            return "decryption failed or bad record mac";
        case Alert::kProtocolVersion:
            return "wrong version number";
        case Alert::kRecordOverflow:
            return "encrypted length too long";
        case Alert::kUnexpectedMessage:
            return "bad record type";
        default:
            return "sequence ctr wrapped";
    }
}

void move_bytes(std::string_view& from, std::string& to, std::size_t size_max) {
    const std::size_t size = std::min(from.size(), size_max - std::min(size_max, to.size()));
    to.append(from.substr(0, size));
    from.remove_prefix(size);
}

}  // namespace

RecordLayer::RecordLayer(std::shared_ptr<Crypto> crypto, const Handshake& handshake)
    : crypto_(std::move(crypto)),
      from_peer_(handshake.suite, handshake.received_count),
      to_peer_(handshake.suite, handshake.sent_count == 0 ? 0 : handshake.sent_count - 1),
      gcm_blocks_max_(handshake.gcm_blocks_max),
      content_bytes_max_(static_cast<std::uint16_t>(handshake.content_bytes_max)) {}

RecordLayer::~RecordLayer() { crypto_->forget_key(to_peer_.suite().aead); }

std::unique_ptr<RecordLayer> RecordLayer::make(std::shared_ptr<Crypto> crypto,
                                               const Handshake& handshake) {
    CW_CHECK(handshake.content_bytes_max > 0 && handshake.content_bytes_max <= kContentBytesMax);
    if (!crypto->has(handshake.suite.aead)) {
        return nullptr;
    }
    std::unique_ptr<RecordLayer> layer(new RecordLayer(std::move(crypto), handshake));
    const bool keyed = layer->tls13() ? layer->from_peer_.set_secret(handshake.client_secret) &&
                                            layer->to_peer_.set_secret(handshake.server_secret)
                                      : layer->derive_tls12(handshake);
    if (!keyed) {
        return nullptr;
    }
    // A count that is too low would use a nonce twice. TLS 1.2 has at least sent its Finished.
    const bool proven = handshake.sent_count == 0
                            ? layer->tls13()
                            : layer->to_peer_.follow(*layer->crypto_, handshake.last_sent);
    return proven ? std::move(layer) : nullptr;
}

// «RFC 5246» §6.3. These ciphers have no MAC keys.
bool RecordLayer::derive_tls12(const Handshake& handshake) {
    if (handshake.master_secret.size() != kMasterSecretBytes ||
        handshake.client_random.size() != kRandomBytes ||
        handshake.server_random.size() != kRandomBytes) {
        return false;
    }
    const std::size_t key = key_bytes(handshake.suite.aead);
    const std::size_t iv = Direction::iv_bytes(handshake.suite);
    std::string seed = "key expansion";
    seed.append(handshake.server_random).append(handshake.client_random);
    Secret<2 * (kKeyBytesMax + kNonceBytes)> block;
    if (!tls12_prf(handshake.suite.hash, handshake.master_secret, seed,
                   block.room(2 * (key + iv)))) {
        return false;
    }
    const std::string_view keys = block.view(2 * (key + iv));
    from_peer_.set_key(keys.substr(0, key), keys.substr(2 * key, iv));
    to_peer_.set_key(keys.substr(key, key), keys.substr(2 * key + iv, iv));
    return true;
}

void RecordLayer::feed(std::string_view ciphertext, Sink sink, std::string& out) {
    Direction::Room room;
    std::string joined;
    while (reading() && !ciphertext.empty()) {
        const std::string_view record = next_record(ciphertext, joined, out);
        if (record.empty()) {
            return;
        }
        const std::string_view data = take_record(record, room, out);
        if (!data.empty() && !sink(data)) {
            return;
        }
    }
}

// The next whole record, which is in `joined` if it came in pieces. Empty: there is none yet, or
// its header was refused.
std::string_view RecordLayer::next_record(std::string_view& ciphertext, std::string& joined,
                                          std::string& out) {
    if (!partial_.empty() || ciphertext.size() < kHeaderBytes) {
        move_bytes(ciphertext, partial_, kHeaderBytes);
        if (partial_.size() < kHeaderBytes) {
            return {};
        }
    }
    const auto size =
        record_bytes(from_peer_.suite().version, partial_.empty() ? ciphertext : partial_);
    if (!size) {
        fail(size.error(), why_unreadable(size.error()), out);
        return {};
    }
    if (partial_.empty() && ciphertext.size() >= *size) {
        const std::string_view record = ciphertext.substr(0, *size);
        ciphertext.remove_prefix(*size);
        return record;
    }
    partial_.reserve(*size);
    move_bytes(ciphertext, partial_, *size);
    if (partial_.size() < *size) {
        return {};
    }
    joined.swap(partial_);
    std::string().swap(partial_);
    return joined;
}

// The application data in it; empty: it had none.
std::string_view RecordLayer::take_record(std::string_view record, Direction::Room& room,
                                          std::string& out) {
    const auto content = from_peer_.open(*crypto_, record, room);
    if (!content) {
        fail(content.error(), why_unreadable(content.error()), out);
    } else if (content->bytes.size() > content_bytes_max_) {
        fail(Alert::kRecordOverflow, "data length too long", out);
    } else if (content->type == ContentType::kHandshake) {
        take_handshake(content->bytes, out);
    } else if (message_header_size_ != 0) {  // «RFC 8446» §5.1
        fail(Alert::kUnexpectedMessage, "mixed handshake and non handshake data", out);
    } else if (content->type == ContentType::kAlert) {
        take_alert(content->bytes, out);
    } else if (content->type != ContentType::kApplicationData) {
        fail(Alert::kUnexpectedMessage, "bad record type", out);
    } else if (content->bytes.empty()) {
        count_idle(out);
    } else {
        idle_count_ = 0;
        return content->bytes;
    }
    return {};
}

void RecordLayer::take_alert(std::string_view bytes, std::string& out) {
    if (bytes.size() != 2) {
        fail(Alert::kUnexpectedMessage, "invalid alert", out);
        return;
    }
    const auto level = static_cast<std::uint8_t>(bytes[0]);
    const auto alert = static_cast<Alert>(bytes[1]);
    // TLS 1.3 goes by the description alone («RFC 8446» §6).
    const bool harmless =
        tls13() ? alert == Alert::kCloseNotify || alert == Alert::kUserCanceled : level == kWarning;
    if (harmless && alert == Alert::kCloseNotify) {
        peer_closed_ = true;
    } else if (harmless) {
        count_idle(out);
    } else if (tls13() || level == kFatal) {
        failure_ = Failure{alert, nullptr};
    } else {
        fail(Alert::kIllegalParameter, "unknown alert type", out);
    }
}

void RecordLayer::take_handshake(std::string_view bytes, std::string& out) {
    if (bytes.empty()) {  // «RFC 8446» §5.1, «RFC 5246» §6.2.1
        fail(Alert::kUnexpectedMessage, "bad length", out);
    }
    while (!bytes.empty() && !failure_) {
        if (message_header_size_ < message_header_.size()) {
            message_header_[message_header_size_++] = static_cast<std::uint8_t>(bytes.front());
            bytes.remove_prefix(1);
            if (message_header_size_ == message_header_.size()) {
                begin_message(out);
            }
        } else if (tls13()) {
            take_key_update(bytes, out);
            return;
        } else {
            // A ClientHello is not looked at, and is refused when it is over («RFC 5246» §7.2.2).
            const std::size_t skipped = std::min<std::size_t>(bytes.size(), message_left_);
            bytes.remove_prefix(skipped);
            message_left_ -= static_cast<std::uint32_t>(skipped);
            if (message_left_ == 0) {
                message_header_size_ = 0;
                send_alert(kWarning, Alert::kNoRenegotiation, out);
                count_idle(out);
            }
        }
    }
}

void RecordLayer::begin_message(std::string& out) {
    message_left_ = std::uint32_t{message_header_[1]} << 16U |
                    std::uint32_t{message_header_[2]} << 8U | message_header_[3];
    if (message_header_[0] != (tls13() ? kKeyUpdate : kClientHello)) {
        fail(Alert::kUnexpectedMessage, "unexpected message", out);
    } else if (message_left_ == 0 || message_left_ > (tls13() ? 1 : kClientHelloBytesMax)) {
        fail(Alert::kDecodeError, "bad length", out);
    }
}

// «RFC 8446» §4.6.3. `rest`: of the record, from the message's one byte on.
void RecordLayer::take_key_update(std::string_view rest, std::string& out) {
    message_header_size_ = 0;
    if (rest.size() != 1) {  // what follows would be under the old key («RFC 8446» §5.1)
        fail(Alert::kUnexpectedMessage, "not on record boundary", out);
    } else if (rest[0] != 0 && rest[0] != 1) {
        fail(Alert::kIllegalParameter, "bad key update", out);
    } else if (!from_peer_.update()) {
        fail(Alert::kInternalError, "no new key could be derived", out);
    } else {
        // Answered before the next data, so that any number of requests cost one record.
        update_asked_ = update_asked_ || rest[0] == 1;
        crypto_->forget_key(from_peer_.suite().aead);
    }
}

void RecordLayer::count_idle(std::string& out) {
    if (++idle_count_ > kIdleRecordsMax) {
        fail(Alert::kUnexpectedMessage, "too many records without data", out);
    }
}

bool RecordLayer::write(std::string_view plaintext, std::string& out) {
    if (failure_ || shut_down_) {
        return false;
    }
    const std::size_t start = out.size();
    while (!plaintext.empty()) {
        const std::string_view piece = plaintext.substr(0, content_bytes_max_);
        if (!write_record(piece, out)) {
            out.resize(start);
            return false;
        }
        plaintext.remove_prefix(piece.size());
    }
    return true;
}

// Its failures send no alert, since write() takes back the records before it.
bool RecordLayer::write_record(std::string_view plaintext, std::string& out) {
    const bool used_up =
        to_peer_.suite().aead != Aead::kChaCha20Poly1305 && to_peer_.blocks() >= gcm_blocks_max_;
    if (used_up && !tls13()) {
        failure_ = Failure{Alert::kInternalError, "the key is used up, and TLS 1.2 has no other"};
        return false;
    }
    bool sealed = true;
    if (used_up || update_asked_) {
        update_asked_ = false;
        static constexpr std::array<char, 5> kNotRequested = {kKeyUpdate, 0, 0, 1, 0};
        const Content update{ContentType::kHandshake, {kNotRequested.data(), kNotRequested.size()}};
        sealed = to_peer_.seal(*crypto_, update, out) && to_peer_.update();
    }
    if (!sealed || !to_peer_.seal(*crypto_, {ContentType::kApplicationData, plaintext}, out)) {
        failure_ = Failure{Alert::kInternalError, "a record could not be sealed"};
        return false;
    }
    return true;
}

void RecordLayer::shutdown(std::string& out) {
    send_alert(kWarning, Alert::kCloseNotify, out);
    shut_down_ = true;
}

void RecordLayer::send_alert(std::uint8_t level, Alert alert, std::string& out) {
    if (failure_ || shut_down_) {
        return;
    }
    const std::array<char, 2> bytes = {static_cast<char>(level), static_cast<char>(alert)};
    if (!to_peer_.seal(*crypto_, {ContentType::kAlert, {bytes.data(), bytes.size()}}, out)) {
        failure_ = Failure{Alert::kInternalError, "a record could not be sealed"};
    }
}

void RecordLayer::fail(Alert alert, const char* why, std::string& out) {
    send_alert(kFatal, alert, out);
    failure_ = Failure{alert, why};
}

}  // namespace causeway::tlsrecord
