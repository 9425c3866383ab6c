// libuv closes a socket by a bare system call, which ThreadSanitizer does not see. It would take
// the next user of that descriptor's number for one that races with the socket's. Other builds have
// nothing to do here.
#pragma once

#include <uv.h>

#ifdef __has_feature
#if __has_feature(thread_sanitizer)
#define CAUSEWAY_THREAD_SANITIZER
#include <sanitizer/linux_syscall_hooks.h>
#endif
#endif

namespace causeway::io {

// Right before uv_close().
inline void announce_close([[maybe_unused]] const uv_handle_t* handle) {
#ifdef CAUSEWAY_THREAD_SANITIZER
    if (uv_os_fd_t fd = -1; uv_fileno(handle, &fd) == 0) {
        __sanitizer_syscall_pre_close(fd);
    }
#endif
}

}  // namespace causeway::io
