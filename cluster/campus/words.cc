#include "cluster/campus/words.h"

#include "cluster/campus/word_fields.h"
#include "cluster/control/archives.h"

namespace causeway::campus {
namespace {

std::string tagged_bytes(const auto& record) {
    std::string bytes;
    control::write_tagged(record, bytes);
    return bytes;
}

}  // namespace

std::string encode(const Request& request) { return tagged_bytes(request); }
std::string encode(const Heartbeat& word) { return tagged_bytes(word); }
std::string encode(const Status& status) { return tagged_bytes(status); }
std::string encode(const Piece& piece) { return tagged_bytes(piece); }
std::string encode(const Replicas& replicas) { return tagged_bytes(replicas); }
std::string encode(const Tail& tail) { return tagged_bytes(tail); }
bool decode(std::string_view bytes, Request& out) { return control::read_tagged(bytes, out); }
bool decode(std::string_view bytes, Heartbeat& out) { return control::read_tagged(bytes, out); }
bool decode(std::string_view bytes, Status& out) { return control::read_tagged(bytes, out); }
bool decode(std::string_view bytes, Piece& out) { return control::read_tagged(bytes, out); }
bool decode(std::string_view bytes, Replicas& out) { return control::read_tagged(bytes, out); }
bool decode(std::string_view bytes, Tail& out) { return control::read_tagged(bytes, out); }

}  // namespace causeway::campus
