/* Puts a file into the program as a string. The Makefile must list the file as a dependency. */
#ifndef KASSAY_TEXT_EMBED_H
#define KASSAY_TEXT_EMBED_H

#define KT_EMBED(symbol, file)                                                                                      \
	__asm__(".section .rodata\n.global " #symbol "\n" #symbol ":\n.incbin \"" file "\"\n.byte 0\n.previous\n"); \
	extern const char symbol[]

#endif
