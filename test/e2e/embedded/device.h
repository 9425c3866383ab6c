/* What device.c asks of a TLS library. Each other file here gives it with one library. */
#pragma once

#include <stddef.h>

/* The value of the argument NAME=VALUE; NULL: there is none. device.c lists the names. */
const char* option(const char* name);
/* Reads the argument `suites` into `to`, and returns their number. */
size_t chosen_suites(int to[16]);
/* Prints why, and ends the process with 1. */
__attribute__((noreturn)) void give_up(const char* what, int code);

/* Shakes hands on the connected socket, and returns the number of the cipher suite. */
int tls_open(int socket);
/* Both move at least one byte and return how many, or give up. */
size_t tls_read(unsigned char* to, size_t size);
size_t tls_write(const unsigned char* from, size_t size);
