# Writes FILES, plain and gzipped, as the C++ source OUTPUT, which defines what embedded.h declares.
# The bytes stand in the source because ccache does not notice a change of a file that the assembler includes.
function(literal_of file result)
  file(READ ${file} hex HEX)
  file(SIZE ${file} size)
  string(REGEX REPLACE ".." "\\\\x\\0" escaped "${hex}")
  set(${result} "{\"${escaped}\", ${size}}" PARENT_SCOPE)
endfunction()

foreach(file ${FILES})
  get_filename_component(name ${file} NAME)
  file(SHA256 ${file} hash)
  string(SUBSTRING ${hash} 0 32 hash)
  execute_process(COMMAND gzip -9n INPUT_FILE ${file} OUTPUT_FILE ${OUTPUT}.gz COMMAND_ERROR_IS_FATAL ANY)
  literal_of(${file} plain)
  literal_of(${OUTPUT}.gz packed)
  string(APPEND rows "{\"${name}\", \"${hash}\",\n${plain},\n${packed}},\n")
endforeach()
file(REMOVE ${OUTPUT}.gz)

file(WRITE ${OUTPUT} "#include \"gateway/admin/console/embedded.h\"
#pragma GCC diagnostic ignored \"-Woverlength-strings\"
namespace causeway::console {
constexpr File kFiles[] = {\n${rows}};
std::span<const File> embedded_files() { return kFiles; }
}
")
