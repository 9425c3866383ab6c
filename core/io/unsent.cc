#include "core/io/unsent.h"

#include <sys/ioctl.h>

#include "core/io/loop.h"
#include "core/io/loop_state.h"

namespace causeway::io {

std::size_t unsent_bytes(int socket) {
    int bytes = 0;
    return ::ioctl(socket, TIOCOUTQ, &bytes) == 0 ? static_cast<std::size_t>(bytes) : 0;
}

std::size_t unsent_bytes(Loop& loop) {
    std::size_t all = 0;
    const auto add = [](uv_handle_t* handle, void* sum) {
        if (int socket = -1; uv_fileno(handle, &socket) == 0) {
            *static_cast<std::size_t*>(sum) += unsent_bytes(socket);
        }
    };
    uv_walk(&loop.state().uv, add, &all);
    return all;
}

}  // namespace causeway::io
