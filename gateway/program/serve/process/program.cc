#include "gateway/program/serve/process/program.h"

#include "core/message/level.h"

namespace causeway::root {

#ifdef CAUSEWAY_NEXT
std::string program_version() { return CAUSEWAY_VERSION "+next"; }
std::uint32_t program_level() { return kLevel + 1; }
#else
std::string program_version() { return CAUSEWAY_VERSION; }
std::uint32_t program_level() { return kLevel; }
#endif

}  // namespace causeway::root
