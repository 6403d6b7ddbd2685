// This path is outside dockchain's, so the compiler refuses its internal packages. The workspace provides dockchain.
module example.com/manual

go 1.26.0
