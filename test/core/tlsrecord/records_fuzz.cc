// The input is a script for a client that has the keys, for somebody on the way who has not, and
// for the server's owner. Two layers get the same bytes, one of them in pieces, and must do the
// same. They hand out exactly the data that was sent before they ended, and nothing once a byte was
// forged. All that they send opens with the peer's keys, and nothing follows their last alert.
#include <algorithm>
#include <cstdint>
#include <initializer_list>
#include <memory>
#include <string>

#include "core/base/check.h"
#include "core/tlsrecord/record_layer.h"
#include "test/core/tlsrecord/peer.h"

namespace causeway::tlsrecord {
namespace {

// Reads as zeros behind its end.
struct Input {
    std::string_view rest;

    std::string bytes(std::size_t size) {
        std::string taken(rest.substr(0, size));
        rest.remove_prefix(taken.size());
        return taken;
    }
    // At most 256 values.
    int between(int least, int most) {
        return least + static_cast<std::uint8_t>(bytes(1)[0]) % (most - least + 1);
    }
    template <typename T>
    T one_of(std::initializer_list<T> values) {
        return values.begin()[between(0, static_cast<int>(values.size()) - 1)];
    }
};

struct End {
    std::unique_ptr<RecordLayer> layer;
    std::string got;
    std::string out;

    void feed(std::string_view bytes, std::size_t piece) {
        for (std::size_t at = 0; at < bytes.size(); at += piece) {
            const std::string alone(bytes.substr(at, piece));  // so that ASan sees its end
            layer->feed(
                alone,
                [this](std::string_view data) {
                    CW_CHECK(!data.empty());
                    got.append(data);
                    return true;
                },
                out);
        }
    }
    [[nodiscard]] bool reading() const { return !layer->failure() && !layer->peer_closed(); }
};

class Script {
public:
    Script(Input& input, const Peer& peer, const std::shared_ptr<Crypto>& crypto)
        : input_(input), peer_(peer) {
        Handshake handshake = peer_.handshake();
        content_bytes_max_ = handshake.content_bytes_max = input.one_of({16384, 512});
        handshake.gcm_blocks_max = input.between(0, 1) == 1 ? 40 : kGcmBlocksMax;
        whole_.layer = RecordLayer::make(crypto, handshake);
        split_.layer = RecordLayer::make(crypto, handshake);
        CW_CHECK(whole_.layer != nullptr && split_.layer != nullptr);
    }

    void step() {
        switch (input_.between(0, 7)) {
            case 0:
                return send(kDataType, text());
            case 1:
                return send(kHandshakeType, key_update(input_.between(0, 2)));
            case 2: {
                const int type = input_.between(20, 24);
                return send(type, text());
            }
            case 3:
                return send_many();
            case 4:
                return forge();
            case 5:
                return write(text());
            case 6:
                whole_.layer->shutdown(whole_.out);
                return split_.layer->shutdown(split_.out);
            default:
                return deliver();
        }
    }

    void finish() {
        deliver();
        std::string data;
        bool over = false;
        for (const Plain& one : peer_.read(whole_.out)) {
            CW_CHECK(!over && !one.bytes.empty() && one.bytes.size() <= content_bytes_max_);
            if (one.type == kDataType) {
                data += one.bytes;
            } else if (one.type == kAlertType) {
                over = one.bytes != "\x01\x64";
            } else {
                CW_CHECK(peer_.up.tls13() && one == (Plain{kHandshakeType, key_update(0)}));
            }
        }
        CW_CHECK(data == written_);
    }

private:
    std::string text() {
        std::string bytes = input_.bytes(input_.between(0, 40));
        const std::size_t filled = input_.one_of({0, 0, 0, 0, 0, 0, 490, 16370});
        return bytes.append(filled, 'x');
    }

    void send(int type, const std::string& bytes) {
        wire_ += peer_.up.seal(type, bytes, input_.one_of({0, 0, 1, 240}));
        if (type == kDataType && !forged_) {
            sent_ += bytes;
        }
        if (type == kHandshakeType && peer_.up.tls13()) {
            message_ += bytes;
            if (message_.size() >= key_update(0).size()) {
                message_.clear();
                peer_.up.update();
            }
        }
    }

    void send_many() {
        const Plain one = input_.one_of<Plain>(
            {{kDataType, ""}, {kAlertType, "\x01\x5A"}, {kHandshakeType, {"\1\0\0\1x", 5}}});
        for (int left = input_.between(1, 17); left > 0; --left) {
            send(one.type, one.bytes);
        }
    }

    void forge() {
        std::string record = peer_.up.seal(kDataType, "forged");
        const auto at = input_.between(0, static_cast<int>(record.size()) - 1);
        record[at] = static_cast<char>(record[at] ^ input_.between(1, 255));
        wire_ += input_.between(0, 1) == 1 ? record : text() + '\xFF';
        forged_ = true;
    }

    void write(const std::string& bytes) {
        const std::size_t before = whole_.out.size();
        const bool done = whole_.layer->write(bytes, whole_.out);
        CW_CHECK(split_.layer->write(bytes, split_.out) == done);
        CW_CHECK(done || whole_.out.size() == before);
        written_ += done ? bytes : "";
    }

    void deliver() {
        whole_.feed(wire_, wire_.size());
        split_.feed(wire_, input_.between(1, 64) + wire_.size() / 512);
        wire_.clear();
        CW_CHECK(whole_.got == split_.got && whole_.out == split_.out);
        CW_CHECK(whole_.layer->peer_closed() == split_.layer->peer_closed());
        CW_CHECK(whole_.reading() == split_.reading());
        CW_CHECK(whole_.reading() ? sent_ == whole_.got : sent_.starts_with(whole_.got));
    }

    Input& input_;
    Peer peer_;
    End whole_;
    End split_;
    std::size_t content_bytes_max_ = 0;
    std::string wire_;
    std::string sent_;
    std::string written_;
    std::string message_;  // of the handshake, under way
    bool forged_ = false;
};

void run(Input input) {
    static const auto crypto = std::make_shared<Crypto>();
    Script script(input, Peer::after_handshake(kSuites[input.between(0, 5)]), crypto);
    for (int steps = 0; steps < 48 && !input.rest.empty(); ++steps) {
        script.step();
    }
    script.finish();
}

}  // namespace
}  // namespace causeway::tlsrecord

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer calls it so
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    causeway::tlsrecord::run({{reinterpret_cast<const char*>(data), size}});
    return 0;
}
