/*
 * base/core/array.h - the length of an array.
 */
#ifndef BASE_ARRAY_H
#define BASE_ARRAY_H

/* The number of elements, as a size_t. For a pointer, -Wall reports sizeof-pointer-div. */
#define ARRAY_LEN(array) (sizeof(array) / sizeof(*(array)))

#endif
