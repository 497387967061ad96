/* What a client program does about a lack of memory. */
#ifndef KASSAY_TEXT_MEMORY_H
#define KASSAY_TEXT_MEMORY_H

#include <stddef.h>

/* As malloc(), but a lack of memory ends the program with a message and exit code 3. */
void *kt_allocate(size_t size);
/* From now on, JSON values are allocated in that way, since a document that lacks a part could give a wrong result.
 * Under a limit on its address space, threads also take less of that. */
void kt_exit_without_memory(void);

#endif
