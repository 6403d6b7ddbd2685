// Package imagediff compares two images file by file, and generates a script that rebuilds an image from source. It
// never runs a builder itself, because a killed builder leaves processes and mounts behind.
//
// comparer.go locates an image and reads only the blobs that are needed. diff.go compares two images, using package
// fsdiff and config_diff.go. provenance_lookup.go finds the provenance of an image, the other provenance files turn it
// into a recipe, and script.go generates the commands.
//
// Provenance is treated as an unverified claim. Its signatures are not checked: the rebuild is the check.
//
// # Comparing
//
// The runtime settings that count are the platform, user, environment, entry point, command, directory, ports, volumes,
// health check, stop signal, shell and ONBUILD. Images from files or from Docker are copied into the data directory,
// where the next collection removes them.
//
// # The script
//
// Provenance is SLSA 0.2 or 1. In a log, it counts if the publisher or a trusted person attested it. Source labels may
// be those of the image or of the release.
//
// The script repeats the provenance's directory, Dockerfile, target, build arguments, labels and named contexts. It
// pins base images by digest, except with Docker's old builder. SOURCE_DATE_EPOCH is that of the provenance, or else
// the time at which the image was created.
//
//   - buildx's default provenance, mode=min, omits build arguments, secrets and the directory of a git URL. Arguments
//     then come from the image's history, which shows only the last stage.
//   - Options that give the build the machine's network, or extra host names, are never passed on.
//   - For Tekton, the script builds the repository that the pipeline cloned, and runs none of the other tasks.
package imagediff
