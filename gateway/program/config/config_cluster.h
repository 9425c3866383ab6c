// How the keys of the section `cluster` must fit together. Only config.cc includes it.
#pragma once

#include <string>

#include "gateway/program/config/config_section.h"

namespace causeway::root {

// Effect: records in `section` the first fault of the options that were read from it.
void check_cluster(Section& section, const node::NodeOptions& out, const certs::PeerTlsConfig& tls);

// Effect: settles whether this node is a founder, and which, or joins. Returns the fault, or an
// empty string.
std::string find_self(node::NodeOptions& own);

}  // namespace causeway::root
