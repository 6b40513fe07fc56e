/*
 * core/job/recipes.h - the endings of errors about data that must be converted first. Each names
 * the section of the manual that has the recipe.
 */
#ifndef JOB_RECIPES_H
#define JOB_RECIPES_H

#define SEE_RECIPE(heading) "see \"" heading "\" in config/manual/input.md"

#define SEE_CONVERSATIONS SEE_RECIPE("Transcripts and comments")
#define SEE_CONVERTING SEE_RECIPE("Converting other files")
#define SEE_DOCUMENTS SEE_RECIPE("PDF, Word and text files")
#define SEE_OTHER_JSON SEE_RECIPE("Other JSON")
#define SEE_SARIF SEE_RECIPE("SARIF")

#endif
