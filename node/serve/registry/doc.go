// Package registry implements the node's local OCI registry, for clients such as docker, podman, containerd and
// skopeo. It follows the OCI distribution specification v1.1, with the additions of 1.2-dev
// (https://github.com/opencontainers/distribution-spec).
//
//	docker push localhost:5000/me/app:1.0
//	docker pull localhost:5000/alice/app:1.0
//
// # Names
//
// The first component of a name determines its owner:
//
//	me/app, <this node's author id>/app   this node's author: pushed images, then releases
//	alice/app, bafkrei…/app               another author, by alias or id: read-only, verified
//	quay.io/org/app, localhost:5001/app   a third-party registry: read-only
//	_library/llama3.2                     short for registry.ollama.ai/library/llama3.2
//	app, team/app                         a plain local repository
//	acme/app, if Config.Gateway has it    short for me/acme/app
//
// Pushed images are kept in the blob store and served locally. They are not announced until they are published. With
// ?ns=HOST, which containerd sends, a name refers to a repository of HOST.
//
// # Endpoints
//
//	GET HEAD            /v2/
//	GET                 /v2/_catalog                        ?n= &last=
//	GET HEAD PUT DELETE /v2/<name>/manifests/<tag or digest> PUT by digest: ?tag= repeatedly
//	GET HEAD DELETE     /v2/<name>/blobs/<digest>
//	POST                /v2/<name>/blobs/uploads/           ?digest= | ?mount= [&from=] | ?digest-algorithm=
//	GET PATCH PUT DELETE /v2/<name>/blobs/uploads/<id>
//	GET                 /v2/<name>/tags/list                ?n= &last=
//	GET                 /v2/<name>/referrers/<digest>       ?artifactType=
//	all but GET         /_push/<path>                       307 to another registry; see package pushredirect
//
// /v2/ never blocks. Every manifest and blob response has Docker-Content-Digest, except to the probe of a push that
// must be repeated to be published. An image that fails verification results in 403 DENIED, with the reasons.
//
// # Storage
//
// Repositories are records in a bucket (package kv). Structured values are JSON:
//
//	repo/<name>                          -> {"created":T,"publish_on_push":true}
//	tag/<name>:<tag>                     -> {"digest":D,"time":T,"ancestor":D,"held":true,"overrides":D}
//	manifest/<name>:<digest>             -> {"media_type":M,"size":N,"artifact_type":A,"subject":D,"time":T,"tagged":true,
//	                                         "overrides":D}
//	link/<name>:<digest>                 -> size of a blob that may be read under the name, and when it was linked
//	used/<digest>:<name>                 -> empty; reverse index of the links
//	referrer/<name>:<subject>:<digest>   -> empty
//	gone/<name>:tag:<tag>                -> time of deletion; likewise manifest:<digest> and blob:<digest>
//	pending/<name>:<tag>                 -> {"digest":D,"since":T,"tries":2,"next":T,"error":"…"}
//	pending/<name>:@<subject>            -> the same, for the referrers of a manifest
//
// Related changes share one transaction. A push is written with its tags, its referrer entry and its entry in the
// publish queue. A delete is written with a tombstone, which keeps this node's release from being served instead. A
// later push removes the tombstone.
//
// Blobs are stored before any record refers to them, so a crash leaves at most unreferenced blobs. The next garbage
// collection removes those, and the links that no manifest needs (see [Keeper]).
//
// # Limits
//
// See [Config]. Slow clients are disconnected: they have one minute to send each 64 KiB, or to receive each 512 KiB.
//
// # Pulls
//
// Layers of releases are streamed from verified pieces, and the end waits until the whole digest matches. Only the
// requested platform is fetched, and no layers for a client that reads only manifests and configs. A transfer that all
// clients gave up resumes at the next request, also after a restart.
//
// Before it answers 404 for an author's image, the node asks the author's node for news, so that a release can be
// pulled at once. It searches for 10 seconds only if it lacks the author's log.
//
// After a status of 200, a mirror's client can no longer fall back to the registry. So a response starts only with its
// first byte:
//
//   - containerd and Docker fall back even for one layer. They get 404 with the reason, or 502 for a manifest whose
//     registry is unreachable. They are also sent away after 15 seconds without a byte.
//   - podman, skopeo and buildah take all layers from the mirror that gave the manifest. So the node first requests one
//     byte of each layer, and refuses the manifest if that fails. They are not sent away from a slow registry, because
//     the node cannot see whether they use it as a mirror.
//
// No client retries the 403 for a refused image. For HEAD, the reason is in the status line, which containerd shows.
// The image's layers are refused too, because Docker remembers manifests.
//
// Layers may be stored as plain tar files, which take long to send on a slow link. So they are compressed in transit,
// with a coding that the remote client accepts: zstd for containerd, and gzip for other clients (blob_encoding.go).
//
// # Gateways
//
// A gateway has the signing key. One host name for pushes and pulls would put that key behind the port that anybody
// may use. So customers pull from the gateway's keeper, and not from the gateway.
//
// Deleting a manifest never revokes a release. Cleanup tools delete the platforms of images that are still in use, and
// a revocation is permanent (gateway.go).
//
// # Referrers
//
// The referrers of a published image are an index, released as <name>:sha256-<digest>. The specification defines that
// tag for registries without the referrers API. Tag lists omit it. Cosign's own tags are released unchanged. The
// referrers endpoint answers 404 if the author's log is missing or the registry has no such list, so that clients look
// for the tag.
package registry
