/* Embeds a file of the source tree as a NUL-terminated string. The Makefile must list the dependency. */
#ifndef KASSAY_LOADGEN_EMBED_H
#define KASSAY_LOADGEN_EMBED_H

#define LG_EMBED(symbol, file)                                                                                      \
	__asm__(".section .rodata\n.global " #symbol "\n" #symbol ":\n.incbin \"" file "\"\n.byte 0\n.previous\n"); \
	extern const char symbol[]

#endif
