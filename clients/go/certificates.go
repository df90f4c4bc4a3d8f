package slipstream

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
)

// tlsFiles holds the contents of a directory of certificates, which docs/security.md describes.
type tlsFiles struct{ authorities, certificate, key, revocations string }

func readTLSFiles(directory string) (tlsFiles, error) {
	var files tlsFiles
	for _, file := range []struct {
		name       string
		text       *string
		isOptional bool
	}{
		{"ca.crt", &files.authorities, false},
		{"tls.crt", &files.certificate, false},
		{"tls.key", &files.key, false},
		{"revoked.crl", &files.revocations, true},
	} {
		content, err := os.ReadFile(filepath.Join(directory, file.name))
		if err != nil && !(file.isOptional && errors.Is(err, fs.ErrNotExist)) {
			return tlsFiles{}, err
		}
		*file.text = string(content)
	}
	return files, nil
}

// config returns settings that believe only a node whose certificate is not revoked. It fails if
// the files do not fit together.
func (f tlsFiles) config() (*tls.Config, error) {
	authorities := x509.NewCertPool()
	if !authorities.AppendCertsFromPEM([]byte(f.authorities)) {
		return nil, errors.New("ca.crt has no certificate")
	}
	own, err := tls.X509KeyPair([]byte(f.certificate), []byte(f.key))
	if err != nil {
		return nil, fmt.Errorf("tls.crt and tls.key: %w", err)
	}
	revoked, err := parseRevocations([]byte(f.revocations))
	if err != nil {
		return nil, fmt.Errorf("revoked.crl: %w", err)
	}
	return &tls.Config{
		MinVersion:       tls.VersionTLS13,
		RootCAs:          authorities,
		Certificates:     []tls.Certificate{own},
		VerifyConnection: revoked.check,
	}, nil
}

type certificateID struct{ issuer, serialNumber string }

// revocations is the set of certificates that the lists of revoked.crl name. The file is trusted
// as ca.crt beside it is, so its signatures are not checked.
type revocations map[certificateID]bool

func parseRevocations(text []byte) (revocations, error) {
	revoked := revocations{}
	for len(bytes.TrimSpace(text)) > 0 {
		var block *pem.Block
		if block, text = pem.Decode(text); block == nil {
			return nil, errors.New("it has something that is no list in the format PEM")
		}
		list, err := x509.ParseRevocationList(block.Bytes)
		if err != nil {
			return nil, err
		}
		for _, entry := range list.RevokedCertificates {
			revoked[certificateID{string(list.RawIssuer), entry.SerialNumber.String()}] = true
		}
	}
	return revoked, nil
}

// check refuses a node if its certificate is revoked, or one of those that it hangs from.
func (r revocations) check(state tls.ConnectionState) error {
	for _, chain := range state.VerifiedChains {
		for _, certificate := range chain {
			if r[certificateID{string(certificate.RawIssuer), certificate.SerialNumber.String()}] {
				return errors.New("the node's certificate is revoked")
			}
		}
	}
	return nil
}
