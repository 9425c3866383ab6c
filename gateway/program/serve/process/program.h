// Which program this is. Its one source file is all that differs in causeway_next, the version
// after this one with which upgrades are tested.
#pragma once

#include <cstdint>
#include <string>

namespace causeway::root {

std::string program_version();
// The highest level of behaviour that it knows (core/message/level.h).
std::uint32_t program_level();

}  // namespace causeway::root
