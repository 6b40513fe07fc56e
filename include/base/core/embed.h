/*
 * base/core/embed.h - compiles a file from the source tree into the executable, so that the program
 * needs no data files at run time and cannot load one from another version.
 */
#ifndef BASE_EMBED_H
#define BASE_EMBED_H

/* Defines @name, the bytes of the file, and @name_end, a NUL after the last byte. @path is relative
 * to the top of the tree. The compiler does not report this dependency: add it to the Makefile. */
#define EMBED(name, path)                                                                          \
	extern const char name[] __attribute__((visibility("hidden")));                            \
	extern const char name##_end[] __attribute__((visibility("hidden")));                      \
	__asm__(".pushsection .rodata\n" #name ": .incbin \"" path "\"\n" #name                    \
		"_end: .byte 0\n.popsection\n")

#endif
