# The handshake's protobuf code is generated into the build folder and seen by hello.cc only.
set(generated ${PROJECT_BINARY_DIR}/generated)
file(MAKE_DIRECTORY ${generated})
add_custom_command(
  OUTPUT ${generated}/cluster/wire/hello.pb.cc ${generated}/cluster/wire/hello.pb.h
  COMMAND protobuf::protoc --proto_path=${PROJECT_SOURCE_DIR} --cpp_out=${generated}
          cluster/wire/hello.proto
  WORKING_DIRECTORY ${PROJECT_SOURCE_DIR}
  DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/hello.proto
  VERBATIM)
add_library(cluster_wire_hello STATIC ${generated}/cluster/wire/hello.pb.cc)
target_compile_options(cluster_wire_hello PRIVATE -w)
target_include_directories(cluster_wire_hello SYSTEM PUBLIC ${generated})
target_link_libraries(cluster_wire_hello PUBLIC protobuf::libprotobuf)

causeway_library(cluster_wire
  SOURCES codec.cc frame_fields.h frame_reader.cc hello.cc open_frame.h
  HEADERS codec.h frame_reader.h frames.h hello.h
  DEPS core_base core_message core_raft absl::function_ref
  PRIVATE_DEPS cluster_wire_hello)
