// `causeway sink schema`: prints the table that a sink of PostgreSQL or MySQL needs.
#pragma once

namespace CLI {
class App;
}  // namespace CLI

namespace causeway::root {

void add_sink_schema_command(CLI::App& sink, int& exit_code);

}  // namespace causeway::root
