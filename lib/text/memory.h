/* What a client program does about a lack of memory. */
#ifndef KASSAY_TEXT_MEMORY_H
#define KASSAY_TEXT_MEMORY_H

/* From now on, a JSON value that cannot be allocated ends the program with a message and exit code 3, since a document
 * that lacks a part could give a wrong result. Under a limit on its address space, threads also take less of that. */
void kt_exit_without_memory(void);

#endif
