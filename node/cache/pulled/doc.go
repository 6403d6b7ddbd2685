// Package pulled records which images and tags clients have pulled from other registries, and under which names. Its
// [Index] finds the images of a repository that list a blob. Package access decides who may read that blob.
//
// A [ReferrersRecord] holds what a registry last said is attached to an image. It is deleted with that image.
package pulled
