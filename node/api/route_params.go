package api

// These types hold the parameters of requests, for the client and the server. Callers need none of them.
// [DecodeParams] explains the tags.
type (
	NameParams struct {
		Name string `path:"name"`
	}
	IDParams struct {
		ID string `path:"id"`
	}
	TargetParams struct {
		Target string `query:"target=TARGET"`
	}
	RefParams struct {
		Ref string `query:"ref=TARGET"`
	}
	AuthorParams struct {
		Author string `query:"author=AUTHOR"`
	}
	// WayParams is a [Way] in a request without a body.
	WayParams struct {
		Propose bool   `query:"propose=true,lax"`
		Keeper  string `query:"keeper=ADDRESS"`
	}
	// KeeperParams is a [Way] of which the manual shows only the keeper.
	KeeperParams struct {
		Propose bool   `query:"propose,lax"`
		Keeper  string `query:"keeper=ADDRESS"`
	}

	ShowParams struct {
		Ref  string `query:"ref=TARGET"`
		Look bool   `query:"look=true,lax"`
	}
	FullNamesParams struct {
		Ref    string  `query:"ref=NAME"`
		Look   bool    `query:"look=true,lax"`
		Author *string `query:"author=SHORT-ID"`
	}
	UnshareParams struct {
		Name string `query:"name=HOST/REPO:TAG"`
	}
	RemoveParams struct {
		Image string `query:"image=TARGET"`
		Yes   bool   `query:"yes=true,lax"`
		// Preview replaces Image in a dry run.
		Preview *string `query:"preview"`
	}

	InviteParams struct {
		Network string `path:"name"`
		Body    InviteRequest
	}
	MemberParams struct {
		Network string `path:"name"`
		Member  string `path:"member"`
	}
	RemoveMemberParams struct {
		MemberParams
		WayParams
	}

	ThreadsParams struct {
		TalkRequest
		Nodes bool `query:"nodes=true,lax"`
	}
	ReplyParams struct {
		Thread string `path:"thread"`
		Body   ReplyRequest
	}
	TakeBackParams struct {
		Thread string `path:"thread"`
		WayParams
	}

	AllJournalsParams struct {
		JournalRequest
		Before uint64 `query:"before"`    // is ignored
		From   string `query:"from=NEXT"` // the request's Ends, as JSON
	}
	JournalProofParams struct {
		Entry uint64 `query:"entry=ENTRY,required"`
	}
	TopParams struct {
		Order string `query:"order=worst"`
		Image string `query:"image=IMAGE"`
		Limit int    `query:"limit=20"`
	}

	StatusParams struct {
		Site  bool `query:"site=true"`
		Brief bool `query:"brief,lax"`
	}
	OverviewParams struct {
		Site bool `query:"site=true"`
	}
	BackupParams struct {
		Images BackupImages `query:"images=true"`
	}
	ReadyParams struct {
		Verbose *string `query:"verbose=true"` // any value will do
	}

	SetRepoParams struct {
		Name string `path:"name"`
		Body RepositorySettings
	}
	PullsParams struct {
		PullsRequest
		Site bool `query:"site=true"`
	}
	SavingsParams struct {
		FiguresRequest
		Site bool `query:"site=true"`
	}
	StatsParams struct {
		StatsRequest
		Format string `query:"format=drec"`
	}
	RepositoryStatsParams struct {
		Name   string `path:"name"`
		Format string `query:"format=drec"`
	}

	SetAliasParams struct {
		Name string `path:"name"`
		Body AliasRequestBody
	}
	ClaimsParams struct {
		Check string `query:"check=NAME"`
	}
	EndClaimParams struct {
		Name string `path:"name"`
		WayParams
	}
	DistrustParams struct {
		Name string   `path:"name"`
		Keys []string `query:"key=ID"`
	}
	UnrequireParams struct {
		Images string `query:"images=IMAGES"`
		Role   string `query:"as=ROLE"`
	}

	LogEntryParams struct {
		Author string `query:"author=AUTHOR"`
		Index  uint64 `query:"index=INDEX,required"`
	}
	ProveParams struct {
		Ref        string `query:"ref=TARGET"`
		Format     string `query:"format=dockchain"`
		Signatures bool   `query:"signatures=true,lax"`
	}
	AppendParams struct {
		KeeperParams
		Body AppendRequestBody
	}
	AttachParams struct {
		KeeperParams
		Body AttachRequestBody
	}
)
