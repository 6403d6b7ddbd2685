package api

// Bodies has a zero value of each unexported request and response type, so that package routedoc can describe them.
var Bodies struct {
	AliasRequest           aliasRequest
	AliasesResponse        aliasesResponse
	AppendRequest          appendRequest
	AttachRequest          attachRequest
	BlocksResponse         blocksResponse
	CacheDetailsRequest    cacheDetailsRequest
	CacheDetailsResponse   cacheDetailsResponse
	ClaimsResponse         claimsResponse
	ConnectRequest         connectRequest
	EmptyRequest           emptyRequest
	ExportRequest          exportRequest
	FetchesResponse        fetchesResponse
	FullNamesResponse      fullNamesResponse
	MissingImagesResponse  missingImagesResponse
	NetworkMembersResponse networkMembersResponse
	NetworksResponse       networksResponse
	PageCode               pageCode
	PageOpened             pageOpened
	PageSession            pageSession
	PeersResponse          peersResponse
	PullsResponse          pullsResponse
	PushListenerResponse   pushListenerResponse
	ReadmeResponse         readmeResponse
	RebuildRequest         rebuildRequest
	RebuildResponse        rebuildResponse
	RefsResponse           refsResponse
	RepositoriesResponse   repositoriesResponse
	SavingsResponse        savingsResponse
	SharesResponse         sharesResponse
	ThreadsResponse        threadsResponse
	VersionResponse        versionResponse
}
