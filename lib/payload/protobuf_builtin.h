/* Imports that Confluent's serializers treat as well known, and so do not register. */
#ifndef KASSAY_PAYLOAD_PROTOBUF_BUILTIN_H
#define KASSAY_PAYLOAD_PROTOBUF_BUILTIN_H

/* The .proto text of a file under confluent/ or google/type/, or NULL. libprotobuf itself has google/protobuf/. */
const char *kp_proto_builtin(const char *import);

#endif
