#include "cluster/campus/messages.h"

#include "cluster/campus/message_fields.h"
#include "cluster/control/archives.h"

namespace causeway::campus {

std::string encode(const Request& request) { return control::tagged_bytes(request); }
std::string encode(const Heartbeat& heartbeat) { return control::tagged_bytes(heartbeat); }
std::string encode(const Status& status) { return control::tagged_bytes(status); }
std::string encode(const Piece& piece) { return control::tagged_bytes(piece); }
std::string encode(const Replicas& replicas) { return control::tagged_bytes(replicas); }
std::string encode(const Tail& tail) { return control::tagged_bytes(tail); }
bool decode(std::string_view bytes, Request& out) { return control::read_tagged(bytes, out); }
bool decode(std::string_view bytes, Heartbeat& out) { return control::read_tagged(bytes, out); }
bool decode(std::string_view bytes, Status& out) { return control::read_tagged(bytes, out); }
bool decode(std::string_view bytes, Piece& out) { return control::read_tagged(bytes, out); }
bool decode(std::string_view bytes, Replicas& out) { return control::read_tagged(bytes, out); }
bool decode(std::string_view bytes, Tail& out) { return control::read_tagged(bytes, out); }

}  // namespace causeway::campus
