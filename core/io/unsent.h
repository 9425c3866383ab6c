// How much TCP sockets have taken that their peers have not acknowledged. While that falls, a line
// carries something, however slow it is.
#pragma once

#include <cstddef>

namespace causeway::io {

class Loop;

// 0 for a descriptor that is no such socket. Any thread.
[[nodiscard]] std::size_t unsent_bytes(int socket);
// Of all sockets that the loop watches, libcurl's too. Its time grows with them. The loop's thread.
[[nodiscard]] std::size_t unsent_bytes(Loop& loop);

}  // namespace causeway::io
