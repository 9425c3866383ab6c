// How many bytes TCP sockets have taken that their peers have not acknowledged. While that number
// falls, the connection makes progress, however slow it is.
#pragma once

#include <cstddef>

namespace causeway::io {

class Loop;

// Returns 0 for a descriptor that is not a TCP socket. Any thread.
[[nodiscard]] std::size_t unsent_bytes(int socket);
// The sum over all sockets that the loop watches, libcurl's too, in linear time. Loop thread.
[[nodiscard]] std::size_t unsent_bytes(Loop& loop);

}  // namespace causeway::io
