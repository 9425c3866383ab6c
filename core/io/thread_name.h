// Names for threads, as `top -H`, debuggers and profilers show them. Any thread.
#pragma once

#include <pthread.h>

#include <string>

namespace causeway::io {

// Effect: names the calling thread, and those that it starts. Linux keeps 15 bytes.
inline void name_thread(const std::string& name) {
    ::pthread_setname_np(::pthread_self(), name.substr(0, 15).c_str());
}

}  // namespace causeway::io
